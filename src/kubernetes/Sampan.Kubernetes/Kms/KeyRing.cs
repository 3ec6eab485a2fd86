using System.Collections.Immutable;
using Sampan.Secrets;

namespace Sampan.Kubernetes.Kms;

/// <summary>The decrypted keys of a plug-in, and how they compare with the cluster's records. Immutable.</summary>
internal sealed record KeyRing
{
    /// <summary>The latest records; null before the cluster has answered.</summary>
    public KmsRecords? Records { get; private init; }

    /// <summary>The keys by their IDs. Invariant: a key stays here even if the cluster loses it.</summary>
    public ImmutableDictionary<string, KmsKey> Keys { get; private init; } =
        ImmutableDictionary.Create<string, KmsKey>(StringComparer.Ordinal);

    /// <summary>The key for new secrets. If it is null, <see cref="Problem"/> says why.</summary>
    public KmsKey? Current { get; private init; }

    /// <summary>What an administrator must repair, or null.</summary>
    public string? Problem { get; init; } = "The cluster has not answered yet.";

    /// <summary>Whether the cluster was restored to a time before the rotation to <see cref="Current"/>.</summary>
    public bool IsAhead { get; private init; }

    // The other keys that the cluster had when it last named Current.
    private IReadOnlyList<string> EarlierIds { get; init; } = [];

    /// <summary>Adds a key that a secret needs.</summary>
    public KeyRing With(KmsKey key) => Keys.ContainsKey(key.Id) ? this : this with { Keys = Keys.Add(key.Id, key) };

    /// <summary>Decrypts the new and changed keys of the records, and selects the current key.</summary>
    public KeyRing With(KmsRecords records, PrivateKey reader)
    {
        var keys = Keys.ToBuilder();
        string? unreadable = null;
        foreach (var (id, json) in records.Keys)
        {
            if (string.Equals(Keys.GetValueOrDefault(id)?.Sealed, json, StringComparison.Ordinal))
            {
                continue;
            }

            if (KmsKey.Open(id, json, reader) is { } key)
            {
                keys[id] = key;
            }
            else
            {
                unreadable ??= id;
            }
        }

        var named = records.CurrentId is { } currentId ? keys.GetValueOrDefault(currentId) : null;
        var isAhead = Current is not null && named is not null && !records.Keys.ContainsKey(Current.Id)
            && EarlierIds.Contains(named.Id, StringComparer.Ordinal);
        var isReader = records.FindReader(reader) is not null;

        // A wrong record must not stop Kubernetes, so the last key stays in use. A removed reader, however, must not
        // encrypt with the key that its removal has retired.
        var isRemoved = !isReader && records.Readers.Count > 0;
        return new KeyRing
        {
            Records = records,
            Keys = keys.ToImmutable(),
            Current = isAhead ? Current : named ?? (isRemoved ? null : Current),
            IsAhead = isAhead,
            EarlierIds = isAhead || named is null
                ? EarlierIds
                : [.. records.Keys.Keys.Except([named.Id], StringComparer.Ordinal)],
            Problem = ProblemOf(isReader, unreadable, hasCurrent: named is not null),
        };
    }

    private static string? ProblemOf(bool isReader, string? unreadable, bool hasCurrent) =>
        !isReader ? "The plug-in is no longer a reader. Stop it, or add it with `sampan kms readers add`."
        : unreadable is not null
            ? $"The plug-in cannot decrypt the key {unreadable}. Run `sampan kms readers add` for its reader again."
        : hasCurrent ? null
        : "The cluster has no current key. Run `sampan kms rotate`.";
}
