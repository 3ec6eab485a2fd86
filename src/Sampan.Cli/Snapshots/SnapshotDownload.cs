using System.Security.Cryptography;
using Grpc.Core;
using Grpc.Net.Client;
using Sampan.Io;
using Sampan.MultiRaft.Abstractions;
using Sampan.Protocol.Etcd;
using Sampan.Storage.Backups;

namespace Sampan.Cli.Snapshots;

/// <summary>
/// Receives a snapshot into a file. It gets its name when it is complete and durable, so an interrupted download leaves
/// an earlier file as it was.
/// </summary>
internal static class SnapshotDownload
{
    /// <summary>Returns the revision; 0 if the server does not tell it.</summary>
    public static async Task<long> RunAsync(GrpcChannel channel, CallOptions options, IFileSystem files, string path)
    {
        using var file = new NewBackup(files, Path.GetFullPath(path));
        var revision = await ReceiveAsync(channel, options, file);
        file.Complete(check: _ => { });
        return revision;
    }

    private static async Task<long> ReceiveAsync(GrpcChannel channel, CallOptions options, NewBackup file)
    {
        using var call = channel.Stream<SnapshotRequest, SnapshotResponse>(new SnapshotRequest(), options);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var revision = 0L;
        ReadOnlyMemory<byte> last = default;
        while (await call.ResponseStream.MoveNext(options.CancellationToken))
        {
            // The last part is the hash of all others.
            hash.AppendData(last.Span);
            last = call.ResponseStream.Current.Blob.Memory;
            revision = call.ResponseStream.Current.Header?.Revision ?? 0;
            file.Write(last.Span);
        }

        return last.Span.SequenceEqual(hash.GetHashAndReset())
            ? revision
            : throw new StorageDamagedException("the snapshot was damaged in transit, or the server sent no checksum");
    }
}
