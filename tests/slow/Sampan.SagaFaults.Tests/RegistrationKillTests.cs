using System.Globalization;
using System.Net;
using Microsoft.EntityFrameworkCore;
using Sampan.Base;
using Sampan.SagaFaults.Tests.Registrations;
using Sampan.TestClusters;
using Sampan.TestSupport;
using Sampan.TestSupport.Levels;
using Xunit.Abstractions;

namespace Sampan.SagaFaults.Tests;

/// <summary>
/// Purpose: transactional code stays exact while the instances, the leader and the database are killed. A request
/// stores a registration, sends a message and starts a saga. Handlers and steps follow, which send further messages.
/// </summary>
[Collection(MemberCluster.TestsName)]
[Trait("Level", "Nightly"), Trait("Part", "kills")]
public sealed class RegistrationKillTests(ITestOutputHelper output)
{
    // A saga that is undone has as many effects as one that succeeds.
    private const int EffectsPerRegistration = 7;

    private static readonly (int Instances, bool Leader, bool Database)[] _kills =
    [
        (1, false, false), (0, false, true), (0, true, false),
        (2, false, false), (1, true, false), (1, false, true), (0, true, true), (2, true, true),
    ];

    [PostgresFact]
    public async Task A_committed_request_has_each_effect_once_and_any_other_has_none()
    {
        var seed = Setting("SAMPAN_SEED", 1);
        output.WriteLine($"SAMPAN_SEED={seed}");
        var prng = new Prng((ulong)seed);
        using var system = new RegistrationSystem();
        await system.StartAsync();

        using var stop = new CancellationTokenSource();
        var load = new RegistrationLoad(system, prng.Fork());
        var sending = load.RunAsync(stop.Token);
        try
        {
            await KillInRoundsAsync(system, load, prng);
        }
        finally
        {
            await stop.CancelAsync();
            await sending;
        }

        // A duplicate could still be on its way when all effects have arrived.
        await Poll.UntilAsync(() => system.ReadAsync(AreAllFinishedAsync));
        await Poll.UntilAsync(system.CountPendingAsync, pending => pending is (0, 0, 0));
        await AssertExactAsync(system, load.Answers);
    }

    private static int Setting(string name, int usual) =>
        Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : usual;

    private static Task<bool> AreAllFinishedAsync(EventContext events) => events.Registrations.AllAsync(registration =>
        events.Effects.Count(effect => effect.Registration == registration.Id) >= EffectsPerRegistration);

    // Describes the state of the saga and the effects that a request must have, without the application's code.
    private static string Expect(Registration request, bool isStored)
    {
        if (!isStored)
        {
            return "no saga: ";
        }

        return request.Trouble is Trouble.Invalid or Trouble.Declined
            ? "Undone: cancellation mailed-cancellation mailed-ticket notified signaled ticket validated"
            : "Succeeded: mailed-receipt mailed-ticket notified receipt signaled ticket validated";
    }

    private async Task KillInRoundsAsync(RegistrationSystem system, RegistrationLoad load, Prng prng)
    {
        for (var round = 0; round < Setting("SAMPAN_ROUNDS", 3); round++)
        {
            var goal = load.Finished + prng.NextBetween(20, 60);
            await Poll.UntilAsync(() =>
            {
                system.AssertNoCrash();
                return load.Finished >= goal;
            });
            var kill = _kills[round % _kills.Length];
            output.WriteLine($"{MemberCluster.Time.GetUtcNow():T} kills (instances, leader, database) = {kill}");
            var instances = prng.Chance(1, 2) ? system.Instances : system.Instances.Reverse();
            await system.KillAsync([.. instances.Take(kill.Instances)], kill.Leader, kill.Database);
        }
    }

    private async Task AssertExactAsync(
        RegistrationSystem system, IReadOnlyDictionary<Registration, HttpStatusCode?> answers)
    {
        var stored = await system.ReadAsync(events => events.Registrations.ToHashSetAsync());
        var effects = (await system.ReadAsync(events => events.Effects.ToListAsync()))
            .ToLookup(effect => effect.Registration, effect => effect.Name);
        var states = await system.ReadStatesAsync();
        var counts = answers.CountBy(one => (one.Value?.ToString() ?? "no answer", stored.Contains(one.Key)));
        output.WriteLine($"{MemberCluster.Time.GetUtcNow():T} (status, stored): {string.Join(' ', counts)}");
        Assert.All(answers, one =>
        {
            var (request, status) = one;
            var isStored = stored.Contains(request);
            Assert.True(isStored || status != HttpStatusCode.OK, "The request was acknowledged, but is lost.");
            Assert.False(isStored && request.Trouble == Trouble.RequestFails, "The request has failed, but is stored.");
            Assert.False(isStored && status == HttpStatusCode.Conflict, "The request was rejected, but is stored.");
            var names = string.Join(' ', effects[request.Id].Order(StringComparer.Ordinal));
            Assert.Equal(Expect(request, isStored), $"{states.GetValueOrDefault(request.Id, "no saga")}: {names}");
        });

        var hall = await system.ReadAsync(events => events.Halls.SingleAsync());
        Assert.Equal(stored.Count(one => one.Trouble is Trouble.None or Trouble.HandlerFailsOnce), hall.Taken);
        Assert.DoesNotContain("sagas.admission.outbox", await system.ReadAlarmsAsync());
    }
}
