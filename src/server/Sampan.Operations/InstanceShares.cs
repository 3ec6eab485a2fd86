using Sampan.Registry;

namespace Sampan.Operations;

/// <summary>Describes how the requests to one service are divided, for the CLI and the console.</summary>
internal sealed class InstanceShares(IEnumerable<InstanceStatus> ofService)
{
    private readonly List<InstanceStatus> _serving = [.. ofService.Where(one => one.IsServing && one.Weight > 0)];

    /// <summary>Whether any instance gets requests.</summary>
    public bool HasAny => _serving.Count > 0;

    /// <summary>Whether an instance is the only one that gets requests.</summary>
    public bool IsOnly(InstanceStatus instance) => _serving is [var only] && only == instance;

    /// <summary>Describes the share of some instances.</summary>
    public string Describe(Func<InstanceStatus, bool> isIncluded)
    {
        var zones = _serving.Where(isIncluded).Select(ZoneOf).Distinct(StringComparer.OrdinalIgnoreCase).ToList();
        if (zones.Count == 0 || _serving.TrueForAll(one => IsIn(one, zones[0])))
        {
            return $"{PercentOf(_serving, isIncluded)} of the requests";
        }

        // Callers prefer their own zone, and the registry does not know how many requests each zone sends.
        var ofAll = PercentOf(_serving, isIncluded);
        return zones is [{ Length: > 0 } zone]
            ? $"{PercentOf(_serving.FindAll(one => IsIn(one, zone)), isIncluded)} of the requests that stay in zone "
                + $"{PlainText.Name(zone)}, and {ofAll} of those for any zone"
            : $"{ofAll} of the requests for any zone";
    }

    private static string ZoneOf(InstanceStatus instance) => instance.Record?.Zone ?? string.Empty;

    private static bool IsIn(InstanceStatus instance, string zone) =>
        string.Equals(ZoneOf(instance), zone, StringComparison.OrdinalIgnoreCase);

    private static string PercentOf(List<InstanceStatus> all, Func<InstanceStatus, bool> isIncluded)
    {
        var total = Math.Max(1, all.Sum(one => (double)one.Weight));
        var share = all.Where(isIncluded).Sum(one => (double)one.Weight) / total;
        return FormattableString.Invariant($"{100 * share:0.#} %");
    }
}
