using System.Security.Cryptography;
using System.Text;
using Sampan.Documents;
using Sampan.Secrets;

namespace Sampan.Operations.Documents;

/// <summary>Replaces all values of a document with those of a text, for the console's editor and for imports.</summary>
/// <remarks>
/// The text refers to a secret by its ciphertext or its placeholder, and never by its name. The name of a list's item
/// is its position, so after a deletion the same name belongs to another item.
/// <para>
/// Only a person who has a private key or knows the secret can move it. Any move without them would be open to every
/// writer, and an application cannot tell a position from an ID: <c>Tenants:17:Key</c> could become
/// <c>Tenants:42:Key</c>.
/// </para>
/// </remarks>
internal sealed class DocumentReplacement(string document, DocumentText text)
{
    private const string PlaceholderStart = "(secret ";
    private const int HashBytes = 4, MovedMax = 50, ItemValuesMax = 4;

    /// <summary>Whether secrets stay that the text lacks. A settings file usually has none.</summary>
    public bool KeepsOmittedSecrets { get; init; }

    /// <summary>The secrets of the earlier release from which the text was made.</summary>
    public IReadOnlyList<SecretValue> EarlierSecrets { get; init; } = [];

    /// <summary>The key of a reader. A secret is encrypted for its name, so it can move only with a key.</summary>
    public PrivateKey? Key { get; init; }

    /// <summary>Finds a moved secret by its new name, if a person has encrypted it again for that name.</summary>
    public Func<string, string?> FindReentered { get; init; } = _ => null;

    /// <summary>Returns a value as people may see it. A secret becomes a text that identifies it.</summary>
    public static string? Hide(string? value) => SecretValue.IsSecret(value) ? PlaceholderOf(value) : value;

    /// <summary>Returns the moved secrets that a person without a key must still enter again.</summary>
    /// <exception cref="PublishException">They are too many, or would get another reader.</exception>
    public List<MovedSecret> FindMoved(DocumentDraft draft)
    {
        var known = IndexOf(draft.Secrets);
        var moved = new List<MovedSecret>();
        foreach (var (name, value) in text.Values)
        {
            if (value is null || !known.TryGetValue(value, out var secret))
            {
                continue;
            }

            if (HasName(secret, name) || FindReentered(name) is not null)
            {
                continue;
            }

            RequireSameReaders(secret, draft);
            if (moved.Count == MovedMax)
            {
                throw NeedsKey(secret, name);
            }

            moved.Add(new MovedSecret(name, secret.Name, DescribeItem(name)));
        }

        return moved;
    }

    /// <summary>Changes the draft.</summary>
    /// <exception cref="PublishException">A secret would be lost, or would belong to another item.</exception>
    public void ApplyTo(DocumentDraft draft)
    {
        var before = SettingNames.Sort(draft.Values);
        var present = draft.Secrets;
        var known = IndexOf(present);
        var mentioned = new HashSet<SecretValue>();
        draft.Values.Clear();
        draft.Shape = text.Shape;
        foreach (var (name, value) in text.Values)
        {
            if (value is not null && known.TryGetValue(value, out var secret))
            {
                mentioned.Add(secret);
                Place(secret, name, draft);
            }
            else
            {
                RequireNoPlaceholder(name, value, before);
                draft.Values[name] = value;
            }
        }

        var omitted = present.Where(secret => !mentioned.Contains(secret) && !draft.Values.ContainsKey(secret.Name));
        foreach (var secret in omitted.Where(one => KeepsOmittedSecrets && Stays(one, before)).ToList())
        {
            draft.Values[secret.Name] = secret.Identity.Stored;
        }
    }

    private static string PlaceholderOf(string stored) =>
        $"{PlaceholderStart}{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(stored)), 0, HashBytes)})";

    // Returns the beginning of the names in the outermost item of a list that has this value; null outside of lists.
    private static string? FindItem(string name)
    {
        var parts = name.Split(':');
        var index = Array.FindIndex(parts, part => part.Length > 0 && part.All(char.IsAsciiDigit));
        return index < 0 ? null : $"{string.Join(':', parts[..(index + 1)])}:";
    }

    private static SortedDictionary<string, string?> PlainValuesOf(
        string item, IEnumerable<KeyValuePair<string, string?>> values) => SettingNames.Sort(values.Where(
            one => one.Key.StartsWith(item, StringComparison.OrdinalIgnoreCase) && !StandsForSecret(one.Value)));

    private static bool IsPlaceholder(string? value) =>
        value is SecretValue.Hidden || value?.StartsWith(PlaceholderStart, StringComparison.Ordinal) == true;

    private static bool StandsForSecret(string? value) => SecretValue.IsSecret(value) || IsPlaceholder(value);

    private static bool HasName(SecretValue secret, string name) =>
        string.Equals(secret.Name, name, StringComparison.OrdinalIgnoreCase);

    // Returns the secrets by their ciphertexts and by their placeholders.
    private Dictionary<string, SecretValue> IndexOf(List<SecretValue> present)
    {
        var known = new Dictionary<string, SecretValue>(StringComparer.Ordinal);
        foreach (var secret in EarlierSecrets.Concat(present))
        {
            known[secret.Identity.Stored] = secret;
            known[PlaceholderOf(secret.Identity.Stored)] = secret;
        }

        return known;
    }

    private string DescribeItem(string name)
    {
        var section = name[..(name.LastIndexOf(':') + 1)];
        var beside = DescribeValues(section);
        return beside.Length > 0 ? beside : DescribeValues(FindItem(name) ?? section);
    }

    private string DescribeValues(string section) => PlainText.Line(string.Join(", ", text.Values
        .Where(one => one.Key.StartsWith(section, StringComparison.OrdinalIgnoreCase) && !StandsForSecret(one.Value))
        .Take(ItemValuesMax).Select(one => $"{one.Key[section.Length..]} = {PlainText.Name(one.Value ?? "null")}")));

    private void Place(SecretValue secret, string name, DocumentDraft draft)
    {
        if (HasName(secret, name))
        {
            draft.Values[secret.Name] = secret.Identity.Stored;
            return;
        }

        RequireSameReaders(secret, draft);
        if (Key is not null)
        {
            draft.SetSecret(name, secret.Require(Key));
            return;
        }

        // The draft checks that the value is encrypted for this name and for all readers.
        var reentered = FindReentered(name);
        draft.Values[name] = SecretValue.IsSecret(reentered) ? reentered : throw NeedsKey(secret, name);
    }

    // Each writer can store the record of a reader. A move must not encrypt an existing secret for that reader.
    private void RequireSameReaders(SecretValue secret, DocumentDraft draft)
    {
        if (draft.Readers.Count == 0)
        {
            throw DocumentDraft.NoReaders(document);
        }

        if (draft.FindExcluded(secret) is { } reader)
        {
            throw new PublishException(
                $"{PlainText.Name(secret.Name)} cannot move: the reader {reader.Name} cannot decrypt it now, and could "
                + $"after the move. Check the readers with `sampan config readers list {document}`.");
        }
    }

    private PublishException NeedsKey(SecretValue secret, string name)
    {
        var keeping = FindItem(secret.Name) is null
            ? "Keep its name"
            : "Keep the position of its item, by writing the list as an object like {\"1\": ..., \"2\": ...}";
        return new PublishException(
            $"{PlainText.Name(name)} has the secret of {PlainText.Name(secret.Name)}. A secret is encrypted for "
            + $"its name, so it can move only with a private key. {keeping}. Or save this text, and run "
            + $"`sampan config import {document} FILE --private-key recovery.key`.");
    }

    private void RequireNoPlaceholder(string name, string? value, SortedDictionary<string, string?> before)
    {
        if (IsPlaceholder(value) && DocumentValue.Find(before, name) != new DocumentValue(IsSet: true, value))
        {
            throw new PublishException(
                $"{PlainText.Name(name)} is {PlainText.Name(value)}, but {document} has no such secret now. Use the "
                + $"placeholder of the present release, or run `sampan config set {document} --secret NAME`.");
        }
    }

    // The secret of an item stays with that item, and is removed with it.
    private bool Stays(SecretValue secret, SortedDictionary<string, string?> before)
    {
        if (FindItem(secret.Name) is not { } item)
        {
            return true;
        }

        var after = PlainValuesOf(item, text.Values);
        if (ValueChange.Between(PlainValuesOf(item, before), after).Count == 0)
        {
            return true;
        }

        return after.Count == 0
            ? false
            : throw new PublishException(
                $"The file changes the item {PlainText.Name(item[..^1])}, and lacks its secret "
                + $"{PlainText.Name(secret.Name)}, which could now belong to another item. Write "
                + $"\"{PlaceholderOf(secret.Identity.Stored)}\" as its value in the right item, or remove it with "
                + $"`sampan config set {document} --unset NAME`.");
    }
}
