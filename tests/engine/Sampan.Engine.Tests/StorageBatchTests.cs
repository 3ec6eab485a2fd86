namespace Sampan.Engine.Tests;

/// <summary>Tests which bytes a batch copies.</summary>
public sealed class StorageBatchTests
{
    [Fact]
    public void Copies_survive_growth_and_shared_values_are_not_copied()
    {
        var (batch, key, shared) = (new StorageBatch(), new byte[1], new byte[10]);
        for (var use = 0; use < 2; use++)
        {
            for (var i = 0; i < 200; i++)
            {
                key[0] = (byte)(i + use);
                batch.Put(key, [key[0], 7]);
                batch.PutShared(shared, shared);
            }

            Assert.Equal((400, 200 * 23), (batch.Count, batch.SizeBytes));
            for (var i = 0; i < 200; i++)
            {
                Assert.Equal([(byte)(i + use)], batch[2 * i].Key.ToArray());
                Assert.Equal([(byte)(i + use), 7], batch[2 * i].Value.ToArray());
                Assert.True(batch[(2 * i) + 1].Value.Span.Overlaps(shared));
            }

            batch.Clear();
        }
    }
}
