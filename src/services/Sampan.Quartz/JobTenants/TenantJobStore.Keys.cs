using Quartz;
using Quartz.Extensibility;
using Sampan.Jobs;

namespace Sampan.JobTenants;

/// <content>The calls that only need their keys translated.</content>
internal sealed partial class TenantJobStore
{
    /// <inheritdoc/>
    public override ValueTask<bool> DeleteJob(JobKey jobKey, CancellationToken cancellationToken = default) =>
        CallAsync(view => view.Stored(jobKey), _store.DeleteJob, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<bool> DeleteTrigger(
        TriggerKey triggerKey, CancellationToken cancellationToken = default) =>
        CallAsync(view => view.Stored(triggerKey), _store.DeleteTrigger, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<bool> UpdateTriggerDetails(
        TriggerKey triggerKey, TriggerDetailsUpdate update, CancellationToken cancellationToken = default) =>
        CallAsync(
            view => view.Stored(triggerKey),
            (stored, stop) => _store.UpdateTriggerDetails(stored, update, stop),
            cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<bool> Exists(JobKey jobKey, CancellationToken cancellationToken = default) =>
        CallAsync(view => view.Stored(jobKey), _store.Exists, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<bool> Exists(TriggerKey triggerKey, CancellationToken cancellationToken = default) =>
        CallAsync(view => view.Stored(triggerKey), _store.Exists, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<TriggerState> GetTriggerState(
        TriggerKey triggerKey, CancellationToken cancellationToken = default) =>
        CallAsync(view => view.Stored(triggerKey), _store.GetTriggerState, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<bool> ResetTriggerFromErrorState(
        TriggerKey triggerKey, CancellationToken cancellationToken = default) =>
        CallAsync(view => view.Stored(triggerKey), _store.ResetTriggerFromErrorState, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<bool> PauseTrigger(
        TriggerKey triggerKey, CancellationToken cancellationToken = default) =>
        CallAsync(view => view.Stored(triggerKey), _store.PauseTrigger, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<bool> PauseTriggerWith(
        TriggerKey triggerKey, PauseDetails? details, CancellationToken cancellationToken = default) =>
        CallAsync(
            view => view.Stored(triggerKey),
            (stored, stop) => _store.PauseTriggerWith(stored, details, stop),
            cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<bool> PauseJob(JobKey jobKey, CancellationToken cancellationToken = default) =>
        CallAsync(view => view.Stored(jobKey), _store.PauseJob, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<bool> PauseJobWith(
        JobKey jobKey, PauseDetails? details, CancellationToken cancellationToken = default) =>
        CallAsync(
            view => view.Stored(jobKey),
            (stored, stop) => _store.PauseJobWith(stored, details, stop),
            cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<bool> ResumeTrigger(
        TriggerKey triggerKey, CancellationToken cancellationToken = default) =>
        CallAsync(view => view.Stored(triggerKey), _store.ResumeTrigger, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<bool> ResumeJob(JobKey jobKey, CancellationToken cancellationToken = default) =>
        CallAsync(view => view.Stored(jobKey), _store.ResumeJob, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<PauseInfo?> GetTriggerPause(
        TriggerKey triggerKey, CancellationToken cancellationToken = default) =>
        CallAsync(view => view.Stored(triggerKey), _store.GetTriggerPause, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<ScheduleTriggerResult> StoreTrigger(
        IOperableTrigger trigger, TriggerConflict onConflict, CancellationToken cancellationToken = default) =>
        CallAsync(
            view => view.Stored(trigger),
            (stored, stop) => _store.StoreTrigger(stored, onConflict, stop),
            cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<List<JobKey>> DeleteJobs(
        IReadOnlyCollection<JobKey> jobKeys, CancellationToken cancellationToken = default) =>
        EachAsync(jobKeys, view => view.Stored, _store.DeleteJobs, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<List<TriggerKey>> DeleteTriggers(
        IReadOnlyCollection<TriggerKey> triggerKeys, CancellationToken cancellationToken = default) =>
        EachAsync(triggerKeys, view => view.Stored, _store.DeleteTriggers, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<List<TriggerKey>> ResetTriggersFromErrorState(
        IReadOnlyCollection<TriggerKey> triggerKeys, CancellationToken cancellationToken = default) =>
        EachAsync(triggerKeys, view => view.Stored, _store.ResetTriggersFromErrorState, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<List<TriggerKey>> PauseTriggers(
        IReadOnlyCollection<TriggerKey> triggerKeys, CancellationToken cancellationToken = default) =>
        EachAsync(triggerKeys, view => view.Stored, _store.PauseTriggers, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<List<TriggerKey>> PauseTriggersWith(
        IReadOnlyCollection<TriggerKey> triggerKeys,
        PauseDetails? details,
        CancellationToken cancellationToken = default) =>
        EachAsync(
            triggerKeys,
            view => view.Stored,
            (stored, stop) => _store.PauseTriggersWith(stored, details, stop),
            cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<List<JobKey>> PauseJobs(
        IReadOnlyCollection<JobKey> jobKeys, CancellationToken cancellationToken = default) =>
        EachAsync(jobKeys, view => view.Stored, _store.PauseJobs, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<List<JobKey>> PauseJobsWith(
        IReadOnlyCollection<JobKey> jobKeys, PauseDetails? details, CancellationToken cancellationToken = default) =>
        EachAsync(
            jobKeys,
            view => view.Stored,
            (stored, stop) => _store.PauseJobsWith(stored, details, stop),
            cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<List<TriggerKey>> ResumeTriggers(
        IReadOnlyCollection<TriggerKey> triggerKeys, CancellationToken cancellationToken = default) =>
        EachAsync(triggerKeys, view => view.Stored, _store.ResumeTriggers, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<List<JobKey>> ResumeJobs(
        IReadOnlyCollection<JobKey> jobKeys, CancellationToken cancellationToken = default) =>
        EachAsync(jobKeys, view => view.Stored, _store.ResumeJobs, cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<PagedResult<JobHeader>> QueryJobs(
        JobQuery query, CancellationToken cancellationToken = default) =>
        ViewAsync(view => JobQueries.Jobs(view, query), cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<PagedResult<TriggerHeader>> QueryTriggers(
        TriggerQuery query, CancellationToken cancellationToken = default) =>
        ViewAsync(view => JobQueries.Triggers(view, query), cancellationToken);

    /// <inheritdoc/>
    public override ValueTask<PagedResult<FireInstance>> QueryFireInstances(
        FireInstanceQuery query, CancellationToken cancellationToken = default) =>
        ViewAsync(view => JobQueries.Firings(view, query), cancellationToken);
}
