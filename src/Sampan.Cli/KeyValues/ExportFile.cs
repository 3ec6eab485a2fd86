using System.Globalization;
using Sampan.Placement.Rules;

namespace Sampan.Cli.KeyValues;

/// <summary>
/// Reads a file of <c>sampan kv export</c> or the output of <c>scan</c> (docs/internals/region-format.md). A wrong file
/// causes an
/// <see cref="IOException"/> that names the line.
/// </summary>
internal sealed class ExportFile : IDisposable
{
    /// <summary>The first line of an export. Files of format 1 have only keys and their number.</summary>
    public const string FirstLine = $"{FormatStart}2";

    /// <summary>The start of a line with a <see cref="RuleLine"/>.</summary>
    public const string RuleStart = "# rule ";

    /// <summary>The start of the line with the highest revision.</summary>
    public const string RevisionStart = "# revision ";

    /// <summary>Precedes the first key that expires.</summary>
    public const string ExpiryFormatLine = $"{FormatStart}3";

    /// <summary>Replaces <see cref="FirstLine"/> if a rule inherits values.</summary>
    public const string InheritanceFormatLine = $"{FormatStart}4";

    /// <summary>The start of the line with the time at which the next key expires.</summary>
    public const string ExpiryStart = "# expires ";

    private const string FormatStart = "# sampan kv export, format ";
    private const string BackupStart = "sampan backup, format ";
    private const int KeyBytesMax = 4096;
    private const int ValueBytesMax = 1 << 20;

    // An escaped byte has four characters.
    private const int LineLengthMax = (4 * (KeyBytesMax + ValueBytesMax)) + 1;

    private readonly string _path;
    private readonly FileStream _file;
    private readonly List<PlacementRule> _rules = [];
    private long _line;
    private bool _hasFirstLine;
    private DateTimeOffset? _expiry;

    /// <summary>Opens a file. A pipe is copied, because it must be read twice.</summary>
    public ExportFile(string path)
    {
        _path = path;
        _file = File.OpenRead(path);
        if (!_file.CanSeek)
        {
            using var pipe = _file;
            _file = new FileStream(
                Path.GetTempFileName(),
                new FileStreamOptions { Access = FileAccess.ReadWrite, Options = FileOptions.DeleteOnClose });
            pipe.CopyTo(_file);
        }
    }

    /// <summary>The rules, after <see cref="Check"/>.</summary>
    public IReadOnlyList<PlacementRule> Rules => _rules;

    /// <summary>The highest revision of the exported store, after <see cref="Check"/>; 0 if it is unknown.</summary>
    public ulong Revision { get; private set; }

    /// <summary>The number of keys, after <see cref="Check"/>.</summary>
    public long Keys { get; private set; }

    /// <summary>Whether the number of keys follows the last key, after <see cref="Check"/>.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Whether the file has an expiry time, after <see cref="Check"/>.</summary>
    public bool HasExpiry { get; private set; }

    /// <summary>Whether a value is a number, and so can be a sequence, after <see cref="Check"/>.</summary>
    public bool HasNumbers { get; private set; }

    /// <summary>Returns the line that precedes a key that expires.</summary>
    public static string ExpiryLineOf(DateTimeOffset end) =>
        ExpiryStart + end.ToString("O", CultureInfo.InvariantCulture);

    /// <summary>Returns the last line of an export.</summary>
    public static string LastLineOf(long keys) => $"# {KeyProgress.Count(keys)}";

    /// <summary>Reads the whole file, so that a wrong one is refused before the first write.</summary>
    public void Check(CancellationToken cancellation)
    {
        foreach (var _ in Read())
        {
            cancellation.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Returns the keys and values, from the start of the file.</summary>
    public IEnumerable<KeyValue> Read()
    {
        using var lines = new LineReader(_file, LineLengthMax);
        _rules.Clear();
        (Keys, IsComplete, _expiry) = (0, false, null);
        for (_line = 1; lines.Read() is { } line; _line++)
        {
            CheckText(lines, line);
            if (line.Contains(KeyLine.Separator, StringComparison.Ordinal))
            {
                var (key, value) = ParseKey(line, lines.HasLineBreak);
                CheckCharacters(line);
                HasNumbers |= long.TryParse(value.Span, CultureInfo.InvariantCulture, out _);
                (Keys, IsComplete) = (Keys + 1, false);
                yield return new KeyValue(key, value, Revision: 0) { ExpiresAt = _expiry };
                _expiry = null;
            }
            else if (line.Length > 0)
            {
                ParseOther(line);
            }
        }

        if (_hasFirstLine && !IsComplete)
        {
            throw new IOException($"{_path} is incomplete: an export ends with the number of its keys.");
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    private static string Text(long number) => number.ToString("N0", CultureInfo.InvariantCulture);

    private void CheckText(LineReader lines, string line)
    {
        if (line.Length > LineLengthMax)
        {
            throw Refuse($"is too long: a key can have {Text(KeyBytesMax)} bytes, and a value {Text(ValueBytesMax)}");
        }

        if (lines.FindProblem(line) is { } problem)
        {
            throw Refuse($@"{problem}; save the file as UTF-8, or write other bytes as \xfc");
        }
    }

    private (Bytes Key, Bytes Value) ParseKey(string line, bool hasLineBreak)
    {
        var (key, value) = KeyLine.TryParse(line) ?? throw RefuseDamaged();
        return key.Length > KeyBytesMax
            ? throw Refuse($"has a key of {Text(key.Length)} bytes; the length must be 1 to {Text(KeyBytesMax)}")
            : value.Length > ValueBytesMax
            ? throw Refuse($"has a value of {Text(value.Length)} bytes; the limit is {Text(ValueBytesMax)}")
            : !hasLineBreak
            ? throw Refuse("has no line break, so its value may be cut off. If it is complete, add a line break")
            : (key, value);
    }

    // Spreadsheets add such characters, which `scan` and `export` escape. In an export, quotes belong to the key.
    private void CheckCharacters(ReadOnlySpan<char> line)
    {
        if (line.Count(KeyLine.Separator) > 1)
        {
            throw Refuse(@"has a second tab, which counts as a part of the value. Remove it, or write it as \x09");
        }

        if (!_hasFirstLine && line[..line.IndexOf(KeyLine.Separator)] is ['"', .., '"'])
        {
            throw Refuse(@"has quotes, which count as a part of the key. Remove them, or write them as \x22");
        }
    }

    private void ParseOther(string line)
    {
        if (line.StartsWith(FormatStart, StringComparison.Ordinal))
        {
            _hasFirstLine = line.TrimEnd() is FirstLine or ExpiryFormatLine or InheritanceFormatLine
                ? true
                : throw Refuse("names a format that this version of Sampan cannot read: update it");
        }
        else if (line.StartsWith(BackupStart, StringComparison.Ordinal))
        {
            throw new IOException($"{_path} is a backup, not an export. Use `sampan backup restore`.");
        }
        else if (line.StartsWith(ExpiryStart, StringComparison.Ordinal))
        {
            HasExpiry = true;
            var text = line.AsSpan(ExpiryStart.Length);
            _expiry = DateTimeOffset.TryParse(
                text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
                ? time
                : throw Refuse("has an invalid time; it must be like 2030-01-31T12:00:00Z");
        }
        else if (line.StartsWith(RuleStart, StringComparison.Ordinal))
        {
            var rule = RuleLine.TryParse(line[RuleStart.Length..]) ?? throw Refuse("has a damaged rule");
            _rules.Add(rule.FindProblem() is { } problem
                ? throw Refuse($"has an invalid rule: {PlainText.Line(problem)}")
                : rule);
        }
        else if (line.StartsWith(RevisionStart, StringComparison.Ordinal))
        {
            var digits = line.AsSpan(RevisionStart.Length);
            Revision = ulong.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var revision)
                && revision <= StoreRevisions.RevisionMax
                    ? revision
                    : throw Refuse(
                        $"has an invalid revision; it must be from 0 to {Text((long)StoreRevisions.RevisionMax)}");
        }
        else
        {
            // Other programs write "1 keys".
            IsComplete = string.Equals(line.TrimEnd('s'), LastLineOf(Keys).TrimEnd('s'), StringComparison.Ordinal)
                ? true
                : throw RefuseDamaged();
        }
    }

    private IOException RefuseDamaged() => Refuse(string.Create(
        CultureInfo.InvariantCulture,
        $"is neither a key, a tab and a value, nor the number of the {Keys} keys before it. The file is damaged"));

    private IOException Refuse(string reason) =>
        new(string.Create(CultureInfo.InvariantCulture, $"{_path}: line {_line} {reason}."));
}
