using Quartz;
using Quartz.Extensibility;
using Sampan.JobStorage;

namespace Sampan.Jobs;

/// <summary>
/// Stores many jobs with their triggers. About 100 fit into one transaction, so all of them are checked first, and a
/// later failure says what was stored.
/// </summary>
internal sealed class JobBatch
{
    private readonly List<Action<JobTransaction>> _additions = [];

    /// <summary>Lists each job before its triggers.</summary>
    public JobBatch(
        IReadOnlyDictionary<IJobDetail, IReadOnlyCollection<IOperableTrigger>> all, bool replace, PauseInfo? pause)
    {
        foreach (var (job, triggers) in all)
        {
            _additions.Add(jobs => SchedulePlans.AddJob(jobs, job, replace));
            foreach (var trigger in triggers)
            {
                _additions.Add(jobs => SchedulePlans.AddTrigger(jobs, trigger, replace, pause));
            }
        }
    }

    /// <summary>Adds everything to a transaction that is never written, and returns the count.</summary>
    /// <exception cref="JobPersistenceException">A job or a trigger cannot be stored.</exception>
    public int Check(JobTransaction trial)
    {
        _additions.ForEach(add => add(trial));
        return _additions.Count;
    }

    /// <summary>Stores everything with a function that writes one transaction.</summary>
    /// <exception cref="JobPersistenceException">A transaction has failed.</exception>
    public async Task StoreAsync(Func<Func<JobTransaction, int>, ValueTask<int>> write)
    {
        var (stored, planned) = (0, _additions.Count);
        try
        {
            while (stored < _additions.Count)
            {
                stored = await write(jobs => planned = Fill(jobs, stored)).ConfigureAwait(false);
            }
        }
        catch (JobPersistenceException exception)
            when (stored > 0 || (planned < _additions.Count && JobEndings.IsTemporary(exception)))
        {
            throw new JobPersistenceException(
                $"Only the first {stored} of {_additions.Count} jobs and triggers are known to be stored. To store the "
                + $"others, repeat the call with Replace. {exception.Message}",
                exception.InnerException ?? exception);
        }
    }

    private int Fill(JobTransaction jobs, int next)
    {
        while (next < _additions.Count && !jobs.IsFull)
        {
            _additions[next++](jobs);
        }

        return next;
    }
}
