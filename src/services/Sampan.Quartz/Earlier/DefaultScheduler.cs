using System.Text.Json;
using System.Text.Json.Nodes;
using Grpc.Core;
using Quartz;
using Sampan.Claims;
using Sampan.JobStorage;
using static Sampan.Earlier.DefaultSchedulerRules;

namespace Sampan.Earlier;

/// <summary>
/// Finds the keys of a scheduler that has the name of a service. Up to version 0.4, all schedulers without a stated
/// name had Quartz's default name. A service whose jobs are there stays there, also when it states its name later:
/// instances of 0.4 would not see moved jobs.
/// </summary>
internal sealed class DefaultScheduler(EtcdConnection cluster, string service, QuartzJson json, NameClaims claims)
{
    private const string EarlierName = QuartzSchedulerOptions.DefaultInstanceName;

    private readonly JobPaths _own = new(cluster.Root, service);
    private readonly JobPaths _earlier = new(cluster.Root, EarlierName);

    private string GrantCommand => claims.CommandFor([new DeclaredName(DeclaredName.Scheduler, EarlierName)]);

    /// <summary>Returns the keys, and records the choice for all later starts.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    /// <exception cref="JobPersistenceException">The application must state the name.</exception>
    public async Task<JobPaths> FindAsync(SchedulerHost host, CancellationToken cancellation)
    {
        while (true)
        {
            var own = await ReadSideAsync(_own, cancellation).ConfigureAwait(false);
            var earlier = await ReadSideAsync(_earlier, cancellation).ConfigureAwait(false);
            if (earlier is not null)
            {
                earlier = earlier with { Applications = earlier.Applications.ConvertAll(name => NameOf(name, host)) };
            }

            var (ownUse, earlierUse) = await FindUsesAsync(own, earlier, host, cancellation).ConfigureAwait(false);
            var other = earlier?.Applications.Append(earlier.Record?.Service)
                .FirstOrDefault(name => name is not null && !IsService(name));
            var choice = Choose(ownUse, earlierUse, hasOther: other is not null);
            if (choice is Choice.Own)
            {
                var hasFormer = await HasFormerAsync(host, cancellation).ConfigureAwait(false);
                choice = Confirm(ownUse, hasFormer);
            }

            var paths = choice switch
            {
                Choice.Own => _own,
                Choice.Earlier when earlier is not null => _earlier,
                Choice.Earlier => throw Denial(),
                Choice.RefuseHidden => throw Refusal(
                    $"it can have jobs in the scheduler {EarlierName}, which its user may not read. Run "
                    + $"`{GrantCommand}` to keep them, or set InstanceName to \"{service}\" for a new schedule."),
                Choice.RefuseRenamed => throw Refusal(
                    $"its application has stored jobs under the name {host.Name}. Set InstanceName to "
                    + $"\"{host.Name}\" to keep them, or to \"{service}\" for a new schedule."),
                Choice.RefuseShared => throw Refusal(
                    $"it can have jobs in the scheduler {EarlierName}, which {PlainText.Name(other ?? "")} uses too. "
                    + $"Set InstanceName to \"{service}\" for a new schedule of its own, or to \"{EarlierName}\" to "
                    + "keep the stored jobs."),
                _ => throw Refusal(
                    $"it has a schedule under its own name, but other instances of it run as {EarlierName}. Set "
                    + "InstanceName to one of the two names in all instances."),
            };

            if (ownUse is Use.Chosen || earlierUse is Use.Chosen)
            {
                return paths;
            }

            var record = new Record(service, paths.Scheduler, IsOfHost: !host.IsService, AwaitsStart: false);
            if (paths == _own)
            {
                var isUsed = await SummarizeEarlierAsync(earlier, cancellation).ConfigureAwait(false) is not null;
                record = record with { AwaitsStart = AwaitsStart(ownUse, host.StartsScheduler, isUsed) };
            }

            if (await TryRecordAsync(record, own, earlier, cancellation).ConfigureAwait(false))
            {
                return paths;
            }
        }
    }

    /// <summary>Returns whether the schedule accepts changes only after an instance has started it.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task<bool> AwaitsStartAsync(CancellationToken cancellation) =>
        await ReadSideAsync(_own, cancellation).ConfigureAwait(false) is { Record.AwaitsStart: true };

    /// <summary>Records that an instance has started the schedule.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    public async Task RecordStartAsync(CancellationToken cancellation)
    {
        while (await ReadSideAsync(_own, cancellation).ConfigureAwait(false) is { Record.AwaitsStart: true } own)
        {
            await TryRecordAsync(own.Record with { AwaitsStart = false }, own, earlier: null, cancellation)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Returns the error for a change of a schedule that awaits its first start.</summary>
    public JobPersistenceException RefusalOfChange() => new(
        $"The scheduler of {service} has no stated name and has never started, so the change may be meant for the "
        + $"scheduler {EarlierName}. If another application runs the jobs, set the same InstanceName in both: "
        + $"\"{EarlierName}\" if they had none in Sampan 0.4. If this application runs them, call Start first, or set "
        + $"InstanceName to \"{service}\".");

    /// <summary>Returns the keys for an application that has stated the name.</summary>
    /// <exception cref="EtcdException">The cluster refused the request or did not answer.</exception>
    /// <exception cref="JobPersistenceException">The name has two schedules, or one that is denied.</exception>
    public async Task<JobPaths> FindStatedAsync(string? application, CancellationToken cancellation)
    {
        var own = await ReadSideAsync(_own, cancellation).ConfigureAwait(false);
        if (own is null || service is EarlierName)
        {
            return _own;
        }

        var isEarlierChosen = own.Record?.Scheduler is EarlierName;
        var isUsed = isEarlierChosen && await IsUsedAsync(_own, own, cancellation).ConfigureAwait(false);
        switch (ChooseStated(isEarlierChosen, isUsed, IsService(application)))
        {
            case Choice.Own:
                return _own;
            case Choice.Earlier:
                var earlier = await ReadSideAsync(_earlier, cancellation).ConfigureAwait(false);
                return earlier is null ? throw Denial() : _earlier;
            default:
                throw Refusal(
                    $"it has one schedule under its own name, and one under {EarlierName}. Set InstanceName to "
                    + $"\"{EarlierName}\" to use the latter, or delete the key {_own.OfChoice} to use the former.");
        }
    }

    // Returns null for a missing or wrong record.
    private static Record? Parse(EtcdKeyValue? key) => key is null ? null : RecordReader.ReadDocument(key, () =>
    {
        using var document = JsonDocument.Parse(key.Value);
        var root = document.RootElement;
        return new Record(root.Text("service"), root.Text("scheduler"), root.Flag("host"), root.Flag("unstarted"));
    });

    // An application has the name of its host until it becomes a service.
    private async Task<bool> HasFormerAsync(SchedulerHost host, CancellationToken cancellation)
    {
        if (string.IsNullOrEmpty(host.Name) || IsService(host.Name))
        {
            return false;
        }

        var paths = new JobPaths(cluster.Root, host.Name);
        return await ReadSideAsync(paths, cancellation).ConfigureAwait(false) is { Record.IsOfHost: true } former
            && await IsUsedAsync(paths, former, cancellation).ConfigureAwait(false);
    }

    private async Task<bool> IsUsedAsync(JobPaths paths, Side side, CancellationToken cancellation) =>
        side.Applications.Count > 0
        || (await ReadAsync(paths, JobPaths.Jobs, cancellation).ConfigureAwait(false)).All<StoredJob>().Any();

    private async Task<(Use Own, Use Earlier)> FindUsesAsync(
        Side? own, Side? earlier, SchedulerHost host, CancellationToken cancellation)
    {
        var (ownUse, earlierUse) = (UseOf(own), UseOf(earlier));
        if (own?.Record?.Scheduler is EarlierName || IsService(earlier?.Record?.Service))
        {
            return (ownUse, Use.Chosen);
        }

        if (IsService(own?.Record?.Scheduler))
        {
            return (Use.Chosen, earlierUse);
        }

        if (ownUse is Use.None && await HasJobsAsync(_own, cancellation).ConfigureAwait(false))
        {
            ownUse = Use.Jobs;
        }

        if (earlierUse is Use.None && await HasJobsAsync(_earlier, cancellation).ConfigureAwait(false))
        {
            earlierUse = Use.Jobs;
        }

        if (earlierUse is Use.Denied && IsListed(await ReadSummaryAsync(cancellation).ConfigureAwait(false), host))
        {
            earlierUse = Use.Hidden;
        }

        return (ownUse, earlierUse);
    }

    private bool IsListed(EarlierJobs? summary, SchedulerHost host) => summary is not null
        && (summary.Applications.Any(name => IsService(NameOf(name, host)))
            || summary.Classes.Any(name => json.FindType(name) is not null));

    // An instance of 0.4 reports its service without the topic prefix.
    private string? NameOf(string? application, SchedulerHost host) =>
        string.Equals(application, host.Owner, StringComparison.Ordinal) ? service : application;

    private Task<EarlierJobs?> SummarizeEarlierAsync(Side? earlier, CancellationToken cancellation) =>
        earlier is null ? ReadSummaryAsync(cancellation) : EarlierJobs.SummarizeAsync(cluster, cancellation);

    private async Task<EarlierJobs?> ReadSummaryAsync(CancellationToken cancellation)
    {
        try
        {
            return await EarlierJobs.ReadAsync(cluster, cancellation).ConfigureAwait(false);
        }
        catch (EtcdException denial) when (denial.Code is StatusCode.PermissionDenied)
        {
            // A role that was written by hand states which schedulers the application has.
            return null;
        }
    }

    private Use UseOf(Side? side)
    {
        if (side is null)
        {
            return Use.Denied;
        }

        return side.Applications.Exists(IsService) ? Use.Running : Use.None;
    }

    // An instance runs exactly the jobs whose classes it has.
    private async Task<bool> HasJobsAsync(JobPaths paths, CancellationToken cancellation) =>
        (await ReadAsync(paths, JobPaths.Jobs, cancellation).ConfigureAwait(false)).All<StoredJob>()
            .Any(job => job.TryOpen(json, out _) is not null);

    // Returns null if the user may not read the keys.
    private async Task<Side?> ReadSideAsync(JobPaths paths, CancellationToken cancellation)
    {
        try
        {
            var nodes = await ReadAsync(paths, JobPaths.Nodes, cancellation).ConfigureAwait(false);
            var keys = await cluster.ReadAsync(EtcdRange.Key(paths.OfChoice), cancellation).ConfigureAwait(false);
            var record = keys.Find(paths.OfChoice);
            return new Side([.. nodes.Nodes.Select(node => node.Application)], Parse(record), record?.ModRevision ?? 0);
        }
        catch (EtcdException denial) when (denial.Code is StatusCode.PermissionDenied)
        {
            return null;
        }
    }

    private async Task<JobTables> ReadAsync(JobPaths paths, string kind, CancellationToken cancellation)
    {
        var keys = await cluster.ReadAsync(EtcdRange.Prefix($"{paths.Prefix}{kind}/"), cancellation)
            .ConfigureAwait(false);
        var tables = new JobTables(paths);
        tables.Reset(keys.All.Values);
        return tables;
    }

    // The key under the own name makes all instances of a service agree. The other key keeps a second service out.
    private async Task<bool> TryRecordAsync(Record record, Side? own, Side? earlier, CancellationToken cancellation)
    {
        if (own is null && earlier is null)
        {
            return true;
        }

        // Readers of the history take the value for an empty page.
        var value = new JsonObject
        {
            ["format"] = 1,
            ["runs"] = new JsonArray(),
            ["service"] = record.Service,
            ["scheduler"] = record.Scheduler,
            ["host"] = record.IsOfHost,
            ["unstarted"] = record.AwaitsStart,
        }.ToJsonString();
        var change = new EtcdTransaction();
        if (own is not null)
        {
            change.Put(_own.OfChoice, value, own.Revision);
        }

        if (earlier is not null && record.Scheduler is EarlierName)
        {
            change.Put(_earlier.OfChoice, value, earlier.Revision);
        }

        return (await cluster.CommitAsync(change, cancellation).ConfigureAwait(false)).IsApplied;
    }

    private bool IsService(string? name) => string.Equals(name, service, StringComparison.Ordinal);

    private JobPersistenceException Denial() => Refusal(
        $"its jobs are stored under the name {EarlierName}, which its user may not read. Run `{GrantCommand}`.");

    private JobPersistenceException Refusal(string reason) =>
        new($"The scheduler of {service} cannot start: {reason}");

    private sealed record Record(string? Service, string? Scheduler, bool IsOfHost, bool AwaitsStart);

    private sealed record Side(List<string?> Applications, Record? Record, long Revision);
}
