using Sampan.Limits;
using Sampan.Limits.Shares;
using Sampan.Quotas;
using Sampan.Testing;

namespace Sampan.RateLimiting.Tests;

/// <summary>Purpose: while the load of the instances changes, they use nearly the whole quota.</summary>
public sealed class ChangingLoadTests
{
    private const int Quota = 1_000;
    private const int Instances = 3;
    private const int Seconds = 60;

    private const int StepsPerSecond = 500;
    private static readonly TimeSpan _step = TimeSpan.FromSeconds(1) / StepsPerSecond;

    [Fact]
    public void The_shares_follow_the_load_closely()
    {
        var given = Run(phase: 0, killedAt: int.MaxValue);
        Assert.InRange(given.Average(), 0.975 * Quota, Quota);
        Assert.InRange(given.Max(), 0, Quota);
    }

    /// <summary>The killed instance has a third of the load, then much of it, then little.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(0.25)]
    [InlineData(0.75)]
    public void A_killed_allocator_costs_little(double phase)
    {
        var given = Run(phase, killedAt: 20 * StepsPerSecond);
        Assert.InRange(given.Average(), 0.95 * Quota, Quota);
        Assert.InRange(given.Max(), 0, Quota);
    }

    // Returns the permits of each second. An instance that is killed is replaced after half a second. Its session ends
    // after 4 seconds, and until then the others adjust the shares twice a second.
    private static int[] Run(double phase, int killedAt)
    {
        var time = new ManualTime();
        var instances = Enumerable.Range(0, Instances)
            .Select(number => new Instance(time, $"{number}", phase + ((double)number / Instances))).ToList();
        var reports = new Dictionary<string, ShareReport>();
        ShareTable? table = null;
        var given = new int[Seconds];
        for (var step = 1; step <= Seconds * StepsPerSecond; step++)
        {
            time.Advance(_step);
            if (step == killedAt)
            {
                instances.RemoveAt(0);
            }
            else if (step == killedAt + (StepsPerSecond / 2))
            {
                instances.Add(new Instance(time, "next", phase));
            }
            else if (step == killedAt + (4 * StepsPerSecond))
            {
                reports.Remove("0");
            }

            foreach (var instance in instances)
            {
                instance.Member.Read(table);
                given[(step - 1) / StepsPerSecond] += instance.Request((double)step / StepsPerSecond);
                if (instance.Report() is { } report)
                {
                    reports[instance.Name] = report;
                }
            }

            var isWithoutAllocator = step >= killedAt && step < killedAt + (4 * StepsPerSecond);
            if (!isWithoutAllocator || step % (StepsPerSecond / 2) == 0)
            {
                table = SharePlan.Next(table, reports, step) ?? table;
            }
        }

        // The first seconds begin without shares and demand.
        return given[2..];
    }

    private sealed class Instance
    {
        private readonly PermitCounts _counts = new();
        private readonly ShareWindow _window;
        private readonly DemandMeter _demand;
        private readonly double _phase;
        private double _due;
        private bool _hasRejected;

        public Instance(ManualTime time, string name, double phase)
        {
            (Name, _phase) = (name, phase);
            _window = new ShareWindow(time);
            _demand = new DemandMeter(time, _counts);
            Member = new ShareMember(_window);
            Member.Join(Name, keepsShare: false);
        }

        public string Name { get; }

        public ShareMember Member { get; }

        /// <summary>
        /// Requests permits with a rate that rises and falls in 30 seconds. All together request 1,500.
        /// </summary>
        public int Request(double seconds)
        {
            _due += Quota * (0.5 + (0.45 * Math.Sin(2 * Math.PI * ((seconds / 30) + _phase)))) * _step.TotalSeconds;
            var given = 0;
            for (; _due >= 1; _due--)
            {
                var isGiven = _window.TryTake(1);
                _counts.Add(1, isGiven, isSynchronous: true);
                _hasRejected |= !isGiven;
                given += isGiven ? 1 : 0;
            }

            return given;
        }

        /// <summary>As the task that writes reports does.</summary>
        public ShareReport? Report()
        {
            var (demand, isFinal) = _demand.Measure(_hasRejected);
            _hasRejected &= !isFinal;
            if (Member.NextReport(Quota, demand, isFinal) is { } report)
            {
                Member.Reported(report);
                return report;
            }

            return null;
        }
    }
}
