using Microsoft.Extensions.Logging.Abstractions;
using Sampan.Balancing;
using Sampan.Base;
using Sampan.TestSupport.Clocks;

namespace Sampan.Discovery.Tests;

/// <summary>Purpose: calls avoid sick instances and follow the weights, and healthy ones are not avoided.</summary>
public sealed class BalancerTests
{
    private static readonly TimeSpan _warmUp = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan _step = TimeSpan.FromMilliseconds(10);

    private readonly FrozenTime _time = new();
    private readonly Prng _random = new(2);
    private readonly ServiceCalls _calls;
    private readonly PriorityQueue<Action, TimeSpan> _events = new();
    private readonly List<RunningCall> _frozen = [];
    private Target[] _targets = [];
    private Balancer? _balancer;

    public BalancerTests() => _calls = new ServiceCalls("pay", _warmUp, _time, new Prng(1), NullLogger.Instance);

    private Balancer Balancer => _balancer ??= new Balancer(_calls, _targets);

    /// <summary>
    /// Each letter is an instance: + works, d is dead, f is frozen, t lets the caller time out, 5 fails, h fails half
    /// of its calls, s works in 1.5 s, m has a few slow calls, p fails a fifth of its calls.
    /// </summary>
    [Theory]
    [InlineData("+d+")]
    [InlineData("dd+")]
    [InlineData("+f+")]
    [InlineData("ff+")]
    [InlineData("t++")]
    [InlineData("t+t")]
    [InlineData("++5")]
    [InlineData("+55")]
    [InlineData("5+f")]
    [InlineData("++h")]
    [InlineData("s5s")]
    public void Sick_instances_get_only_trial_calls_and_return_when_they_work(string instances)
    {
        Create(instances.Length);
        Run(string.Concat(instances.Select(kind => kind == 's' ? 's' : '+')), seconds: 20);
        Run(instances, seconds: 8);

        var calls = Run(instances, seconds: 60);

        var sick = calls.Where((_, index) => instances[index] is not ('+' or 's')).Sum();
        Assert.InRange(sick, 1, calls.Sum() / 100);
        _frozen.ForEach(call => Balancer.End(call, Outcome.Failure));
        Run("+++", seconds: 310);
        Assert.Equal([100, 100, 100], Run("+++", seconds: 3));
    }

    [Theory]
    [InlineData("555")]
    [InlineData("ppp")]
    [InlineData("sss")]
    [InlineData("mmm")]
    [InlineData("fff")]
    public void Instances_that_behave_alike_are_not_ejected(string instances)
    {
        Create(instances.Length);
        Run("+++", seconds: 20);
        Run(instances, seconds: 20);
        var before = _calls.Ejections;

        var calls = Run(instances, seconds: 100);

        Assert.Equal(before, _calls.Ejections);
        Assert.All(calls, count => Assert.InRange(count, 3_000, 3_700));
    }

    [Fact]
    public void Trials_become_rarer()
    {
        Create(2);
        Run("d+", seconds: 1);
        foreach (var seconds in new[] { 10, 20, 40, 80, 160, 300, 300 })
        {
            Assert.Equal(0, Run("d+", seconds - 2)[0]);
            Assert.Equal(1, Run("d+", seconds: 2)[0]);
        }

        Assert.Equal(1, _calls.Ejections);
    }

    [Fact]
    public void After_an_outage_of_the_network_all_instances_return_at_once()
    {
        Create(3);
        Run("ddd", seconds: 400);
        Run("+++", seconds: 1);
        Assert.Equal([100, 100, 100], Run("+++", seconds: 3));
    }

    [Fact]
    public void At_a_low_rate_a_frozen_instance_costs_one_call_and_a_call_without_an_end_blocks_no_trial()
    {
        Create(3);
        Run("+++", seconds: 9, callEvery: 100);
        Assert.Equal(1, Run("f++", seconds: 12, callEvery: 100)[0]);
        Assert.Equal(Ejection.Silent, _targets[0].Calls.Ejection);

        // The first call never ends, like a quiet stream.
        Run("+++", seconds: 10, callEvery: 100);
        Assert.False(_targets[0].Calls.IsEjected);
    }

    /// <summary>The tiers are S for selected, Z for another zone and R for a reserve.</summary>
    [Theory]
    [InlineData("SRR", "+ff", "100")]
    [InlineData("SRR", "5++", "100")]
    [InlineData("SRR", "d+f", "010")]
    [InlineData("RRR", "+f5", "100")]
    [InlineData("SSZ", "+++", "110")]
    [InlineData("SSZ", "+d+", "100")]
    [InlineData("SSZ", "5d+", "001")]
    [InlineData("SSSZ", "+dd+", "1001")]
    [InlineData("SSR", "ddd", "110")]
    public void Other_zones_and_reserves_are_used_only_if_needed(string tiers, string instances, string used)
    {
        Create(tiers.Length);
        _targets = [.. _targets.Zip(tiers, (target, one) => target with { Tier = TierOf(one) })];
        Run(instances, seconds: 5);
        Assert.Equal(used, string.Concat(Run(instances, seconds: 3).Select(Math.Sign)));
    }

    [Theory]
    [InlineData("+++")]
    [InlineData("ss+")]
    public void A_canary_gets_its_share_however_busy_the_others_are(string instances)
    {
        Create(3);
        _targets[2] = _targets[2] with { Weight = 50 };
        Run(instances, seconds: 10);
        Assert.InRange(Run(instances, seconds: 10)[2], 199, 201);
    }

    [Fact]
    public void Of_equal_instances_a_busy_one_gets_fewer_calls()
    {
        Create(3);
        Run("s++", seconds: 10);
        Assert.InRange(Run("s++", seconds: 30)[0], 1, 450);
    }

    [Fact]
    public void A_new_instance_gets_a_tenth_of_its_load_first()
    {
        Create(5);
        _targets[4] = _targets[4] with { Calls = new InstanceCalls(new Uri("http://new"), _calls.Now) };
        foreach (var share in new[] { 0.1, 0.55, 1 })
        {
            var chosen = Enumerable.Range(0, 1_000).Count(_ => Balancer.Choose() == _targets[4]);
            Assert.Equal(1_000 * share / (4 + share), chosen, tolerance: 2);
            _time.Advance(_warmUp / 2);
        }
    }

    [Fact]
    public void A_retry_goes_to_another_instance_that_is_not_ejected()
    {
        Create(3);
        Run("+d+", seconds: 1);
        Assert.Equal(_targets[2], Balancer.ChooseOther(_targets[0]));
        Run("+dd", seconds: 1);
        Assert.Null(Balancer.ChooseOther(_targets[0]));
    }

    private static Tier TierOf(char letter) => (Tier)"SZR".IndexOf(letter, StringComparison.Ordinal);

    private void Create(int count) => _targets =
    [
        .. Enumerable.Range(0, count).Select(number => new Target(
            new InstanceCalls(new Uri($"http://{number + 1}.test"), addedAt: null),
            Tier.Selected,
            Weight: 100,
            IsRegistered: true)),
    ];

    // Makes a call every few steps of 10 ms. Returns how many each instance has got.
    private int[] Run(string instances, int seconds, int callEvery = 1)
    {
        var calls = new int[_targets.Length];
        for (var step = 0; step < 100 * seconds; step++)
        {
            if (step % callEvery == 0)
            {
                var target = Balancer.Choose();
                var index = Array.IndexOf(_targets, target);
                calls[index]++;
                Call(target, instances[index]);
            }

            _time.Advance(_step);
            while (_events.TryPeek(out _, out var due) && due <= _calls.Now)
            {
                _events.Dequeue()();
            }
        }

        return calls;
    }

    private void Call(Target target, char kind)
    {
        var call = Balancer.Begin(target);
        var (milliseconds, outcome) = kind switch
        {
            'd' => (0, Outcome.NotSent),
            't' => (300, Outcome.Failure),
            '5' => (0, Outcome.Failure),
            'h' when _random.Chance(1, 2) => (0, Outcome.Failure),
            'p' when _random.Chance(1, 5) => (0, Outcome.Failure),
            's' => (1_500, Outcome.Success),
            'm' when _random.Chance(1, 20) => (3_000, Outcome.Success),
            _ => (0, Outcome.Success),
        };
        if (kind == 'f')
        {
            _frozen.Add(call);
        }
        else
        {
            _events.Enqueue(
                () => Balancer.End(call, outcome, kind is 'd' or 't' ? default : Balancer.Answered(call)),
                _calls.Now + TimeSpan.FromMilliseconds(milliseconds));
        }
    }
}
