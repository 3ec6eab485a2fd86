using Sampan.Lives.Tests.Machines;
using Sampan.Lives.Tests.Members;

namespace Sampan.Lives.Tests.Scenarios;

/// <summary>A sequence never repeats a number that a lost cluster has given out.</summary>
[Collection(Simulator.Shared)]
[Trait("Level", "Slow")]
public sealed class SequenceTests(Simulator simulator)
{
    [Fact]
    public Task Sequences_rise_after_each_restore() => simulator.RunAsync(world =>
    {
        var admin = new Administrator(world).Found(members: 1);
        var last = new Dictionary<string, long>(StringComparer.Ordinal);
        Take("saved");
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
}
