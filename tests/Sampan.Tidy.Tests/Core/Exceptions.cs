namespace Sampan.Tidy.Tests.Core;

/// <summary>
/// The exceptions in <c>eng/style/allow.txt</c> (rule | subject | reason). A line that no finding needs is itself a
/// finding.
/// </summary>
internal sealed class Exceptions
{
    private readonly HashSet<(string Rule, string Subject)> _lines = [];

    /// <summary>Reads the list; throws <see cref="FormatException"/> for a line without a reason.</summary>
    public Exceptions(IEnumerable<string> lines)
    {
        foreach (var line in lines.Where(line => !string.IsNullOrWhiteSpace(line) && !line.StartsWith('#')))
        {
            if (line.Split('|', 3, StringSplitOptions.TrimEntries) is not [var rule, var subject, not ""])
            {
                throw new FormatException($"An exception needs a rule, a subject and a reason: {line}");
            }

            _lines.Add((rule, subject));
        }
    }

    /// <summary>What remains to be fixed for one rule: in the code, or in the list.</summary>
    public IReadOnlyList<string> Judge(string rule, IEnumerable<Finding> findings)
    {
        var found = findings.Where(finding => finding.Rule == rule).ToList();
        var unexcused = found
            .Where(finding => !_lines.Contains((rule, finding.Subject)))
            .Select(finding => finding.ToString());
        var unneeded = _lines
            .Where(line => line.Rule == rule && !found.Exists(finding => finding.Subject == line.Subject))
            .Select(line => $"{rule} | {line.Subject}: no finding needs this exception, delete the line");
        return [.. unexcused.Concat(unneeded).Order(StringComparer.Ordinal)];
    }

    /// <summary>The rules that the list names.</summary>
    public IEnumerable<string> Rules() => _lines.Select(line => line.Rule).Distinct(StringComparer.Ordinal);
}
