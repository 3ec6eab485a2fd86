using Sampan.Documents;
using Sampan.Secrets;

namespace Sampan.Operations.Documents;

/// <summary>What a rollback of a document would do.</summary>
/// <param name="Target">The release to which instances would return; 0 if there is none.</param>
/// <param name="Changes">The values that would change for them.</param>
/// <param name="Risk">What the operator must confirm, because only they know why a secret was changed; or null.</param>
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

        // Without the key, a new value cannot be told from the same value for other readers.
        var revived = changes.Where(change => change.After is not null)
            .Where(change => SecretValue.IsSecret(change.Before) || SecretValue.IsSecret(change.After))
            .Select(change => change.Name).ToList();
        var risk = state.Rollout is null && revived.Count > 0
            ? $"The rollback returns {string.Join(", ", revived)} to release {target}. If you have changed a "
                + "secret because it was exposed, the exposed value becomes active again."
            : null;
        return new(target, changes, risk);
    }
}
