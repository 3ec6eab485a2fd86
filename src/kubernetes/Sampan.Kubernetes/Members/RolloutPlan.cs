namespace Sampan.Kubernetes.Members;

/// <summary>
/// Chooses the pod to replace next. Unlike the rolling update of a StatefulSet, it begins with a broken member, and
/// stops no working member while another one is down.
/// </summary>
internal static class RolloutPlan
{
    /// <summary>Returns the pod to replace now, or null.</summary>
    /// <param name="pods">The pods, by their numbers.</param>
    /// <param name="hasLasted">Whether the same pods have been unready for longer than a restart takes.</param>
    public static MemberPod? Choose(IReadOnlyList<MemberPod> pods, bool hasLasted)
    {
        // The template may be wrong, so a pod with an earlier one is worth keeping, even if it is down at the moment.
        if (pods.Any(pod => !pod.IsOutdated && !pod.IsStarted))
        {
            return null;
        }

        var unready = pods.Where(pod => !pod.IsReady).ToArray();
        var isDown = unready.Length == pods.Count;
        return unready switch
        {
            [] => pods.LastOrDefault(pod => pod.IsOutdated),
            [var only] => only.IsOutdated ? only : null,
            _ when !hasLasted || !(isDown || Array.TrueForAll(unready, pod => pod.IsOutdated)) => null,

            // An unready member that runs can still vote.
            _ => unready.LastOrDefault(pod => !pod.IsStarted)
                ?? unready.LastOrDefault(pod => isDown && pod.IsOutdated),
        };
    }
}
