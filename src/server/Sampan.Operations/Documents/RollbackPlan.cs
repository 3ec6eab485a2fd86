using Sampan.Documents;
using Sampan.Secrets;

namespace Sampan.Operations.Documents;

/// <summary>What a rollback of a document would do.</summary>
/// <param name="Target">The release to which instances would return; 0 if there is none.</param>
/// <param name="Changes">The values that would change for them.</param>
/// <param name="Risk">What the operator must confirm; or null.</param>
internal sealed record RollbackPlan(int Target, List<ValueChange> Changes, string? Risk)
{
    /// <summary>Reads the releases that a rollback from this state involves.</summary>
    /// <exception cref="PublishException">One of them is no longer stored.</exception>
    public static async Task<RollbackPlan> ReadAsync(
        DocumentReader reader, DocumentState state, CancellationToken cancellation)
    {
        var current = await reader.ReadReleaseAsync(state.Rollout?.Release ?? state.Release, cancellation);
        var target = state.Rollout is null ? current.Base : state.Release;
        var changes = ValueChange.Between(current.Values, (await reader.ReadReleaseAsync(target, cancellation)).Values);
        if (state.Rollout is not null)
        {
            return new(target, changes, Risk: null);
        }

        var rejection = current.IsBaseRejected ? $"All instances rejected release {target}. " : string.Empty;
        var risk = $"{rejection}{FindRevival(changes, target)}".TrimEnd();
        return new(target, changes, risk.Length > 0 ? risk : null);
    }

    /// <summary>Warns if a return to a release changes secrets. Only the operator knows why they changed.</summary>
    public static string? FindRevival(List<ValueChange> changes, int target)
    {
        // Without the key, a new value cannot be told from the same value for other readers.
        var revived = changes.Where(change => change.After.IsSet)
            .Where(change => SecretValue.IsSecret(change.Before.Text) || SecretValue.IsSecret(change.After.Text))
            .Select(change => change.Name).ToList();
        return revived.Count == 0
            ? null
            : $"The rollback returns {string.Join(", ", revived)} to release {target}. If you have changed a "
                + "secret because it was exposed, the exposed value becomes active again.";
    }
}
