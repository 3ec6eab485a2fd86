using System.Diagnostics;
using Sampan.Base;
using Sampan.Records;
using Sampan.Running;
using Sampan.Simulation.Checks;
using Sampan.Simulation.Workloads;
using Sampan.Steps;

namespace Sampan.Simulation.Sagas;

/// <summary>
/// A process run of a program that executes sagas, with one session. It registers its instance and takes over sagas as
/// <see cref="SagaHost"/> does.
/// </summary>
internal sealed class SagaProgram
{
    // A minute of the program is a second of the stores.
    private const int Speed = 60;

    private static readonly TimeSpan _timeLimit = TimeSpan.FromSeconds(10);

    // Shorter than the timeout of the simulated services, so that the owner cancels calls without an answer.
    private static readonly TimeSpan _callLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan _keepResults = TimeSpan.FromMinutes(1);
    private static readonly ActivitySource _activities = new("Sampan.Simulation");

    private readonly ProgramCluster _cluster;
    private readonly SagaContext _context;
    private readonly CancellationToken _lost;
    private readonly Action _lose;
    private readonly int _number;
    private readonly Prng _prng;

    /// <summary>Creates a program that has a lease.</summary>
    public SagaProgram(
        SimulationWorld world,
        RegisterClients clients,
        SimulatedServices services,
        LeaseHolder holder,
        int number,
        Prng prng)
    {
        // Never disposed: it has neither timer nor wait handle.
        var source = new CancellationTokenSource();
        (_lost, _lose, _number, _prng) = (source.Token, source.Cancel, number, prng);
        Lease = holder.Lease;
        Id = $"{SagaKeys.OwnerOf(Lease)}-{number}";
        Clock = new ProgramClock(world, Speed);
        _cluster = new ProgramCluster(world, clients, holder.Group, Clock, prng.Fork());
        var definition = new SagaDefinition(
            SagaChecker.Keys.Name,
            [
                .. SagaShapes.Steps.Select(step => new StepDefinition(
                    step, _ => new ServiceStep(services, Clock, step.Check)) { HasConfirm = step.Name is ['t', ..] }),
            ],
            _timeLimit,
            _callLimit,
            _keepResults);
        _context = new SagaContext(
            SagaChecker.Keys,
            _cluster,

            // The steps need no services of the program.
            new StepCalls(definition, provider: null!, _activities, Clock),
            _timeLimit,
            _keepResults,
            Clock,
            new ProgramLog(world, $"program {Id}"))
        {
            Continuations = TaskCreationOptions.None,
        };
    }

    /// <summary>The lease of its session.</summary>
    public long Lease { get; }

    /// <summary>How records name its session.</summary>
    public string Id { get; }

    /// <summary>The key of its instance.</summary>
    public string Key => $"{SagaChecker.Keys.Instances}{Id}";

    /// <summary>Whether it was killed, or has lost its session.</summary>
    public bool HasEnded => Clock.HasEnded || _lost.IsCancellationRequested;

    /// <summary>Its clock. When that ends, the program was killed.</summary>
    public ProgramClock Clock { get; }

    /// <summary>Its session, while it has one.</summary>
    public SagaSession? Session { get; private set; }

    /// <summary>Registers the instance, and takes over sagas until the session is lost.</summary>
    public async Task RunAsync()
    {
        try
        {
            var session = await SagaSession.OpenAsync(_context, SagaChecker.Alarms, Lease, _number, _lost)
                .ConfigureAwait(false);
            Session = session;
            await FollowAsync(session).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _lose();
            await session.DisposeAsync().ConfigureAwait(false);
        }
        finally
        {
            Session = null;
            _lose();
        }
    }

    /// <summary>The session is lost.</summary>
    public void Lose() => _lose();

    /// <summary>Ends in an orderly way, so that others take over at once.</summary>
    public async Task StopAsync()
    {
        try
        {
            if (Session is { } session)
            {
                await session.EndAsync(_lost).ConfigureAwait(false);
                await _cluster.WriteAsync(new EtcdTransaction().Delete(EtcdRange.Key(Key)), _lost)
                    .ConfigureAwait(false);
            }
        }
        finally
        {
            _lose();
        }
    }

    private async Task FollowAsync(SagaSession session)
    {
        var keys = SagaChecker.Keys;
        while (!session.IsOutdated)
        {
            try
            {
                var read = await _cluster.ReadAsync(EtcdRange.Prefix(keys.Instances), _lost).ConfigureAwait(false);
                string[] instances =
                [
                    .. read.All.Keys.Select(key => key[keys.Instances.Length..]).Order(StringComparer.Ordinal),
                ];
                if (!session.IsRegistered(read))
                {
                    return;
                }

                session.Follow(
                    await _cluster.ReadAsync(EtcdRange.Prefix(keys.Requests), _lost).ConfigureAwait(false));
                session.FollowSignals(
                    await _cluster.ReadAsync(EtcdRange.Prefix(keys.Signals), _lost).ConfigureAwait(false));
                await session.TakeOverAsync(instances, isLast: _prng.Chance(1, 2)).ConfigureAwait(false);
            }
            catch (EtcdException)
            {
                // The cluster does not answer.
            }

            await Task.Delay(TimeSpan.FromSeconds(_prng.NextBetween(1, 4)), Clock, _lost).ConfigureAwait(false);
        }
    }
}
