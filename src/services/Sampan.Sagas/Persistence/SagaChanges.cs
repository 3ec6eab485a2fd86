using Grpc.Core;
using Sampan.Records;

namespace Sampan.Persistence;

/// <summary>Changes a saga from outside: a signal, a cancellation, or the request of an operator.</summary>
internal static class SagaChanges
{
    /// <summary>An attempt fails only if the saga has changed meanwhile, and a saga has at most 200 steps.</summary>
    public const int AttemptsMax = 400;

    /// <summary>
    /// Decides about a saga and writes the result. It decides again if the saga has changed meanwhile.
    /// </summary>
    /// <param name="records">The sagas.</param>
    /// <param name="found">The saga as the caller has read it.</param>
    /// <param name="decide">Returns the record to write or null, and an answer. It gets null for no saga.</param>
    /// <param name="stop">Ends the wait.</param>
    public static async Task<T> ChangeAsync<T>(
        this ISagaRecords records,
        FoundSaga found,
        Func<SagaRecord?, (SagaRecord? Next, T Answer)> decide,
        CancellationToken stop)
    {
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            var (next, answer) = decide(found.Record);
            if (next is null || await records.TryWriteAsync(found, next, stop).ConfigureAwait(false) is not null)
            {
                return answer;
            }

            found = await records.ReadAsync(found.Id, stop).ConfigureAwait(false);
        }

        throw KeepsChanging(found.Id);
    }

    /// <summary>Returns the error after the last attempt.</summary>
    public static EtcdException KeepsChanging(string id) =>
        new($"The saga \"{PlainText.Name(id)}\" keeps changing. Retry the call.", StatusCode.Unavailable);
}
