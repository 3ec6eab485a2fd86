using Sampan.MultiRaft.Abstractions;
using Sampan.Placement;

namespace Sampan.Cli.KeyValues;

/// <summary>The keys of an export, and the highest revision of their store.</summary>
internal sealed class ExportedKeys(
    IAsyncEnumerable<KeyValue> keys, Func<Task<ulong>> readRevision, IAsyncDisposable call) : IAsyncDisposable
{
    /// <summary>The keys in their order, which can be read once.</summary>
    public IAsyncEnumerable<KeyValue> Keys => keys;

    /// <summary>
    /// Lets a member freeze the keys at one point in time. If none can, this fails, or warns and scans the keys as
    /// release 0.2 did.
    /// </summary>
    public static async Task<ExportedKeys> OpenAsync(
        SampanClient client, Bytes prefix, bool mayScan, TextWriter warnings, CancellationToken cancellation)
    {
        var parts = client.Group(RegionNumber.ToGroup(RegionNumber.First).Value).ExportAsync(prefix, cancellation)
            .Select(KeyExport.Decode).GetAsyncEnumerator(cancellation);
        try
        {
            var revision = await parts.MoveNextAsync()
                ? parts.Current.Revision
                : throw new IOException("The member has sent no export.");
            return new ExportedKeys(ReadRestAsync(), () => Task.FromResult(revision), parts);
        }
        catch (RaftException failure) when (failure.Code != RaftErrorCode.AccessDenied)
        {
            var reason = failure.Code == RaftErrorCode.NoEndpoint
                ? "the member runs an earlier release"
                : failure.Message.TrimEnd('.');
            if (!mayScan)
            {
                throw new IOException(
                    $"The keys cannot be read at one point in time: {reason}. " + (failure.Code == RaftErrorCode.Busy
                        ? "Try again later."
                        : "To export them anyway, add --defaults 0.2."),
                    failure);
            }

            await warnings.WriteLineAsync(
                $"Warning: this export is not from one point in time, so its totals can be wrong: {reason}.");
            var store = client.KeyValues();
            return new ExportedKeys(
                store.ScanAsync(prefix, cancellation: cancellation),
                () => store.Revisions.ReadHighestAsync(cancellation),
                parts);
        }

        async IAsyncEnumerable<KeyValue> ReadRestAsync()
        {
            while (await parts.MoveNextAsync())
            {
                foreach (var found in parts.Current.Keys)
                {
                    yield return found;
                }
            }
        }
    }

    /// <summary>Returns the revision, after the last key was read.</summary>
    public Task<ulong> ReadRevisionAsync() => readRevision();

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => call.DisposeAsync();
}
