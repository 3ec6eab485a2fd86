using Sampan.Base;
using Sampan.Limits.Shares;
using Sampan.Quotas;
using Sampan.Testing;

namespace Sampan.RateLimiting.Tests;

/// <summary>
/// Instances that divide a quota by the real protocol, in an order that a seed decides. Tables are read late, reports
/// and their answers are lost, several allocators work at the same time with old keys, and all of them crash.
/// </summary>
internal sealed class SimulatedQuota(Prng random, int quota)
{
    private const int InstancesMax = 5;

    private readonly ManualTime _time = new();
    private readonly List<Instance> _instances = [];
    private readonly SortedDictionary<string, ShareReport> _reports = new(StringComparer.Ordinal);
    private readonly List<Snapshot> _allocators = [];
    private readonly List<ShareTable> _tables = [];
    private readonly Queue<(TimeSpan At, int Permits)> _given = new();
    private TimeSpan _now;
    private long _revision = 1;
    private int _names;

    public int ShareSum => _instances.Sum(instance => instance.Window.Share);

    public int Changes => _tables.Count;

    public long Given { get; private set; }

    public int GivenInLastSecond
    {
        get
        {
            while (_given.TryPeek(out var first) && first.At <= _now - TimeSpan.FromSeconds(1))
            {
                _given.Dequeue();
            }

            return _given.Sum(given => given.Permits);
        }
    }

    public void Step()
    {
        var instance = _instances.Count > 0 ? _instances[random.NextBelow(_instances.Count)] : null;
        switch (random.NextBelow(20))
        {
            case 0 when _instances.Count < InstancesMax:
                Start();
                break;
            case 1 when instance is not null && random.NextBelow(4) == 0:
                End(instance);
                break;
            case 2:
                // An allocator reads the keys. Another one may do the same before it writes.
                _allocators.Add(new Snapshot(_tables.LastOrDefault(), _reports.ToDictionary(), _revision));
                break;
            case 3 when _allocators.Count > 0 && random.NextBelow(4) == 0:
                // An allocator crashes before it writes.
                _allocators.RemoveAt(random.NextBelow(_allocators.Count));
                break;
            case <= 6 when _allocators.Count > 0:
                Publish();
                break;
            case <= 10 when instance is not null:
                instance.Read(_tables, random);
                break;
            case <= 14 when instance is not null:
                Report(instance, isWritten: random.NextBelow(4) > 0, isAnswered: random.NextBelow(4) > 0);
                break;
            case <= 17 when instance is not null:
                Request(instance, random.NextBelow(quota));
                break;
            default:
                Advance(TimeSpan.FromMilliseconds(random.NextBelow(400)));
                break;
        }
    }

    /// <summary>Lets everything continue without faults until nothing changes any more.</summary>
    public void Settle()
    {
        while (_instances.Count < 2)
        {
            Start();
        }

        _allocators.Clear();
        for (var round = 0; round < 10; round++)
        {
            Advance(TimeSpan.FromSeconds(2));
            foreach (var instance in _instances)
            {
                instance.Member.Read(_tables.LastOrDefault());
                Report(instance, isWritten: true, isAnswered: true);
            }

            _allocators.Add(new Snapshot(_tables.LastOrDefault(), _reports.ToDictionary(), _revision));
            Publish();
        }
    }

    private void Start()
    {
        var instance = new Instance(_time, $"{++_names}");
        instance.Member.Join(instance.Name, keepsShare: false);
        _instances.Add(instance);
    }

    // The instance regards its session as lost a second before the cluster ends its lease.
    private void End(Instance instance)
    {
        _instances.Remove(instance);
        Advance(TimeSpan.FromSeconds(1));
        _reports.Remove(instance.Name);
        _revision++;
    }

    private void Publish()
    {
        var index = random.NextBelow(_allocators.Count);
        var (table, reports, revision) = _allocators[index];
        _allocators.RemoveAt(index);

        // As the transaction does: the table must be unchanged.
        if (table == _tables.LastOrDefault() && SharePlan.Next(table, reports, revision) is { } next)
        {
            _tables.Add(next);
            _revision++;
        }
    }

    private void Report(Instance instance, bool isWritten, bool isAnswered)
    {
        if (instance.Member.NextReport(quota, instance.Demand, isRegular: true) is { } report && isWritten)
        {
            _reports[instance.Name] = report;
            _revision++;
            if (isAnswered)
            {
                instance.Member.Reported(report);
            }
        }
    }

    private void Request(Instance instance, int permits)
    {
        instance.Demand = permits;
        for (var permit = 0; permit < permits && instance.Window.TryTake(1); permit++)
        {
            _given.Enqueue((_now, 1));
            Given++;
        }
    }

    private void Advance(TimeSpan time)
    {
        _now += time;
        _time.Advance(time);
    }

    private sealed record Snapshot(ShareTable? Table, Dictionary<string, ShareReport> Reports, long Revision);

    private sealed class Instance
    {
        private int _read;

        public Instance(TimeProvider time, string name)
        {
            (Name, Window) = (name, new ShareWindow(time));
            Member = new ShareMember(Window);
        }

        public string Name { get; }

        public ShareWindow Window { get; }

        public ShareMember Member { get; }

        public int Demand { get; set; }

        // Reads a table that is newer than the last one, but perhaps not the newest.
        public void Read(List<ShareTable> tables, Prng random)
        {
            if (_read < tables.Count)
            {
                _read += 1 + random.NextBelow(tables.Count - _read);
                Member.Read(tables[_read - 1]);
            }
        }
    }
}
