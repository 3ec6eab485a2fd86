using Sampan.Operations.Sagas;
using Sampan.Records;

namespace Sampan.Cli.Sagas;

/// <summary>Finds the saga that a person has typed.</summary>
internal static class SagaChoice
{
    private const string ShowAll = "`sampan sagas` shows all.";

    /// <summary>Returns the saga, or a sentence that says why it is not clear which one is meant.</summary>
    /// <param name="reader">The cluster.</param>
    /// <param name="words">The ID, and the name before it if several sagas have the ID.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public static async Task<(StoredSaga? Saga, string Problem)> FindAsync(
        SagaReader reader, string[] words, CancellationToken cancellation)
    {
        var (name, id) = (words.Length > 1 ? string.Join(' ', words[..^1]) : null, words[^1]);
        var typed = PlainText.Line(string.Join(' ', words));

        // The ID and the name of the tenant can both contain an @.
        var keys = id.Index().Where(one => one.Item == '@').Select(one => id[..one.Index]).Append(id)
            .Where(SagaKeys.IsId).ToList();
        if (keys.Count == 0 || (name is not null && !SagaKeys.IsName(name)))
        {
            return (null, $"There is no saga {typed}: {(keys.Count > 0 ? SagaKeys.NameRule : SagaKeys.IdRule)}.");
        }

        var read = await Task.WhenAll(keys.Select(key => reader.FindAsync(name, key, cancellation)));
        var found = read.SelectMany(sagas => sagas)
            .Where(saga => IsTyped(saga.Id) || IsTyped(saga.FullId) || IsTyped(saga.UniqueId)).ToList();
        return found switch
        {
            [var only] when IsTyped(only.Id)
                && await reader.FindOtherTenantsAsync(only, cancellation) is [_, ..] more =>
                (null, Ambiguous(id, [only, .. more])),

            // The ID of one saga looks like the ID and the tenant of another.
            [_, _, ..] when found.DistinctBy(saga => saga.Name, StringComparer.Ordinal).ToList() is [_] =>
                (null, Ambiguous(id, found)),
            [var only] => (only, string.Empty),
            [] => (null, $"There is no saga {typed}. {ShowAll}"),
            _ => (null, $"Several sagas have the ID {typed}: {string.Join(", ", found.Select(saga => saga.Path))}. "
                + "Write the name too."),
        };

        bool IsTyped(string other) => string.Equals(other, id, StringComparison.Ordinal);
    }

    // A removed tenant and its successor have the same name.
    private static string Ambiguous(string typed, List<StoredSaga> sagas)
    {
        var needsUuid = sagas.Select(saga => saga.FullId).Union([typed], StringComparer.Ordinal).Count() <= sagas.Count;
        var ids = sagas.Take(10).Select(saga => PlainText.Line(needsUuid ? saga.UniqueId : saga.FullId));
        return $"Several tenants have a saga with the ID {PlainText.Name(typed)}. Write one of these IDs: "
            + string.Join(", ", ids);
    }
}
