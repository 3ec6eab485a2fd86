using System.Security.Cryptography;
using System.Threading.Channels;
using Google.Protobuf;
using Sampan.Etcd.Machine.Backup;
using Sampan.Grpc;
using Sampan.Protocol.Etcd;

namespace Sampan.Etcd.Maintenance;

/// <summary>
/// Sends the whole state of the store as a file of etcd, and the checksum of the file after it. The state machine
/// continues to apply commands in the meantime.
/// </summary>
internal sealed class BackupStream
{
    // As in etcd.
    private const int BlobBytes = 32 * 1024;

    // While a backup is sent, the store keeps the old versions of all keys that change.
    private const int BackupsMax = 4;

    // The time after which the call of a client that reads nothing ends.
    private static readonly TimeSpan _readTimeout = TimeSpan.FromMinutes(1);

    private readonly EtcdRequests _requests;
    private readonly TimeProvider _time;
    private readonly Channel<bool> _open = Channel.CreateBounded<bool>(BackupsMax);

    /// <summary>Creates it for this store.</summary>
    public BackupStream(EtcdRequests requests, TimeProvider time)
    {
        _requests = requests;
        _time = time;
    }

    /// <summary>Answers a call.</summary>
    public async Task SendAsync(
        GrpcStreamReader<SnapshotRequest> requests, GrpcStreamWriter<SnapshotResponse> responses, GrpcCall call)
    {
        await requests.ReadAsync().ConfigureAwait(false);
        _requests.RequireLeader(call);
        _requests.Callers.Audit(call, "backup", "of the etcd keys");
        if (!_open.Writer.TryWrite(true))
        {
            throw EtcdErrors.TooManyBackups;
        }

        try
        {
            using var backup = await _requests.OpenBackupAsync(call.Cancellation).ConfigureAwait(false);
            // The thread that completed the read must be free for the next one.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            await SendAsync(backup, responses).ConfigureAwait(false);
        }
        finally
        {
            _open.Reader.TryRead(out _);
        }
    }

    private async Task SendAsync(EtcdBackup backup, GrpcStreamWriter<SnapshotResponse> responses)
    {
        using var limit = new CancellationTokenSource(_readTimeout, _time);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var header = _requests.BareHeader;
        header.Revision = backup.Revision;
        var remaining = backup.Measure();
        foreach (var part in backup.Write())
        {
            hash.AppendData(part.Span);
            for (var sent = 0; sent < part.Length; sent += BlobBytes)
            {
                var blob = part.Slice(sent, Math.Min(BlobBytes, part.Length - sent));
                remaining -= blob.Length;
                await WriteAsync(blob, remaining).ConfigureAwait(false);
            }
        }

        await WriteAsync(hash.GetHashAndReset(), remaining).ConfigureAwait(false);

        // A write that waits for the client continues after the timeout. If the client reads again, it gets this part,
        // and then the error.
        async ValueTask WriteAsync(ReadOnlyMemory<byte> blob, long remaining)
        {
            limit.CancelAfter(_readTimeout);
            try
            {
                limit.Token.ThrowIfCancellationRequested();
                var write = responses.WriteAsync(ResponseOf(blob, remaining));
                await (write.IsCompleted ? write : new ValueTask(write.AsTask().WaitAsync(limit.Token)))
                    .ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (limit.IsCancellationRequested)
            {
                throw EtcdErrors.UnreadBackup;
            }
        }

        SnapshotResponse ResponseOf(ReadOnlyMemory<byte> blob, long remaining) => new()
        {
            Header = header,
            RemainingBytes = (ulong)remaining,
            Blob = UnsafeByteOperations.UnsafeWrap(blob),
            Version = EtcdServiceOptions.EtcdVersion,
        };
    }
}
