using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;
using Sampan.Model;
using Sampan.Placement.Commands;

namespace Sampan.Lives.Tests.Scenarios;

/// <summary>A sequence never repeats a number that a lost cluster has given out.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Slow")]
public sealed class SequenceTests(Simulator simulator)
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Sequences_rise_after_each_restore(bool hadKeys) => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 1);
        var last = new Dictionary<string, long>(StringComparer.Ordinal);
        if (hadKeys)
        {
            Take("saved");
        }

        var backup = admin.Save();
        for (var restores = 0; restores < 2; restores++)
        {
            Take("saved");
            Take("unsaved");
            admin.StopAll();
            world.Pass(TimeSpan.FromSeconds(2));
            Assert.True(admin.TryRestore(backup));
            admin.Start(admin.Cluster.Members);
        }

        Take("saved");
        Take("unsaved");

        void Take(string sequence) => admin.Cluster.Do("take numbers", async member =>
        {
            var taken = await Task.WhenAll(
                Enumerable.Range(0, 8).Select(_ => member.Keys.NextAsync(sequence, count: 10).AsTask()));
            foreach (var first in taken.Order())
            {
                Assert.True(first > last.GetValueOrDefault(sequence), $"The sequence {sequence} repeats {first}.");
                last[sequence] = first + 9;
            }
        });
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Revisions_rise_if_the_survivor_of_a_loss_had_no_keys(bool isRestored) => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 3);
        var backup = admin.Save();
        admin.StopAll();
        if (isRestored)
        {
            Assert.True(admin.TryRestore(backup));
            admin.Start(admin.Cluster.Members);
        }
        else
        {
            admin.BeginRecovery(admin.Cluster.Members[0]);
        }

        admin.Cluster.Do("write a key", async member =>
        {
            var written = await member.Keys.WriteAsync(KeyWrite.Put("a", "1"));
            Assert.InRange((long)written.Revision, ClockNumbers.RevisionMin, long.MaxValue);
        });
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task An_import_changes_no_sequence_until_keys_are_lost(bool isRestored) => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 3);
        Assert.Equal(1, Next());
        Import();
        Assert.Equal(2, Next());
        admin.Cluster.Do("rescue nothing", member => Administrator.DecideAsync(member, new BeginRescue("a test")));
        world.Pass(TimeSpan.FromSeconds(5));
        Import();
        Assert.Equal(3, Next());

        (isRestored ? (Action)new Lifetime(world, admin).Restore : new Lifetime(world, admin).Recover)();
        Import();

        Assert.InRange(Next(), ClockNumbers.RevisionMin, long.MaxValue);

        long Next()
        {
            var number = 0L;
            admin.Cluster.Do("take a number", async member => number = await member.Keys.NextAsync("invoice"));
            return number;
        }

        // The steps of `sampan kv import`.
        void Import() => admin.Cluster.Do("import", async member =>
        {
            var begin = new BeginImport { Revision = await member.Keys.Revisions.ReadHighestAsync(default) };
            await member.Placement.ProposeAsync(begin, term: null, default);
            await member.Keys.Revisions.RaiseAsync((ulong)ClockNumbers.Above(0, world.Now.UtcTicks), default);
        });
    });
}
