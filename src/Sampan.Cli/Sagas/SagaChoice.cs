using Sampan.Records;

namespace Sampan.Cli.Sagas;

/// <summary>Finds the saga that a person has typed.</summary>
internal static class SagaChoice
{
    private const string ShowAll = "`sampan sagas` shows all.";

    /// <summary>Returns the saga, or a sentence that says why it is not clear which one is meant.</summary>
    /// <param name="connection">The cluster.</param>
    /// <param name="words">The ID, and the name before it if several sagas have the ID.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public static async Task<(StoredSaga? Saga, string Problem)> FindAsync(
        EtcdConnection connection, string[] words, CancellationToken cancellation)
    {
        var (name, id) = (words.Length > 1 ? string.Join(' ', words[..^1]) : null, words[^1]);
        var typed = PlainText.Line(string.Join(' ', words));
        if (!SagaKeys.IsId(id) || (name is not null && !SagaKeys.IsName(name)))
        {
            return (null, $"There is no saga {typed}: {(SagaKeys.IsId(id) ? SagaKeys.NameRule : SagaKeys.IdRule)}.");
        }

        var found = await new SagaReader(connection).FindAsync(name, id, cancellation);
        return found switch
        {
            [var only] => (only, string.Empty),
            [] => (null, $"There is no saga {typed}. {ShowAll}"),
            _ => (null, $"Several sagas have the ID {typed}: {string.Join(", ", found.Select(saga => saga.Path))}. "
                + "Write the name too."),
        };
    }
}
