using System.Diagnostics.CodeAnalysis;
using System.Text;
using Sampan.Persistence;
using Sampan.Plan;
using Sampan.Records;

namespace Sampan.Running;

/// <summary>
/// Pauses all sagas of a restored backup, so that they raise their alarms at once. Safety does not depend on this:
/// each claim checks its saga too. The pause also restores an entry of the index that a rescue has lost.
/// </summary>
internal static class RestoredSagas
{
    private const int SagasTogether = 64;
    private const int PageSagas = 500;

    /// <summary>Pauses the sagas that do not know the last restore, unless an instance has done so.</summary>
    public static async Task EnsurePausedAsync(SagaStore store, string? restored, CancellationToken stop)
    {
        var mark = restored ?? string.Empty;
        var swept = await store.Storage.ReadAsync(store.Keys.Swept, stop).ConfigureAwait(false);
        if (swept is { } stored && stored.Value.Span.SequenceEqual(Encoding.UTF8.GetBytes(mark)))
        {
            return;
        }

        if (restored is not null)
        {
            for (var bucket = 0; bucket < SagaKeys.BucketCount; bucket++)
            {
                await PauseAllAsync(await store.ReadOpenIdsAsync(bucket, stop).ConfigureAwait(false))
                    .ConfigureAwait(false);
            }

            // This takes much longer, because it also reads the finished sagas.
            string? position = null;
            do
            {
                var page = await store.SearchAsync(string.Empty, position, PageSagas, stop).ConfigureAwait(false);
                await PauseAllAsync(page.Sagas.Where(saga => IsOfBackup(saga.Record)).Select(saga => saga.Id))
                    .ConfigureAwait(false);
                position = page.Next;
            }
            while (position is not null);
        }

        await store.Storage.WriteAsync([KeyOperation.Put(store.Keys.Swept, mark)], stop).ConfigureAwait(false);

        bool IsOfBackup([NotNullWhen(true)] SagaRecord? record) =>
            record is not null && ClaimRules.IsOfBackup(record, restored);

        async Task PauseAllAsync(IEnumerable<string> ids)
        {
            foreach (var some in ids.Chunk(SagasTogether))
            {
                await Task.WhenAll(some.Select(PauseAsync)).ConfigureAwait(false);
            }
        }

        async Task PauseAsync(string id) => await store.ChangeAsync(
            await store.ReadAsync(id, stop).ConfigureAwait(false),
            record => IsOfBackup(record) ? (ClaimRules.Pause(record, restored), true) : (null, false),
            stop).ConfigureAwait(false);
    }
}
