using System.Security.Cryptography;
using Sampan.Base;
using Sampan.Regions.Machine.Tests.Fixture;
using Sampan.Regions.Protocol;
using Sampan.Sessions;

namespace Sampan.Regions.Machine.Tests;

/// <summary>Purpose: no step of a client stops a region (O17), whatever its bytes are and whenever it comes.</summary>
public sealed class DamagedStepTests
{
    [Fact]
    public void Steps_in_any_order_and_with_any_bytes_have_a_result_and_their_rows_can_move()
    {
        var prng = new Prng(5);
        for (var round = 0; round < 600; round++)
        {
            var region = new TestRegion(1, hasAllKeys: true);
            for (var number = 1UL; number <= 30; number++)
            {
                _ = prng.Chance(1, 20) ? region.Apply(TestRegion.ShareKeys) : null;
                _ = prng.Chance(1, 40) ? region.Apply(RegionFormat.ShareNumbers()) : null;
                var drawn = Draw(prng);
                var step = drawn.Encode().ToArray();
                step[prng.NextBelow(step.Length)] ^= prng.Chance(1, 2) ? (byte)0 : (byte)prng.NextBelow(256);
                var length = prng.Chance(1, 20) ? prng.NextBelow(step.Length) : step.Length;
                var command = TransactionStep.CommandOf(step.AsSpan(0, length), drawn.Command);
                RequestFormat.Place(command, new SessionPosition(region.Session, number, number));
                region.TimeTicks += TimeSpan.TicksPerMillisecond;

                var keys = RequestedKeys.Of(region.Id, command, isCommand: true);
                var status = TestRegion.Decode(region.Apply(command)).Status;

                Assert.True(status == RegionStatus.Done || (status == RegionStatus.Invalid && keys is null));
                region.Get("a");
            }

            region.MoveTo(new TestRegion(2), "b", end: null);
        }
    }

    private static TransactionStep Draw(Prng prng)
    {
        return new((TransactionStepKind)prng.NextBetween(1, 9), (UInt128)prng.NextBelow(4))
        {
            Home = Key(),
            StartTicks = Ticks(),
            DeadlineTicks = Ticks(),
            Revision = prng.NextBelow(3UL),
            Keys = [Key(), Key()],
            Operations = prng.NextBelow(8) switch
            {
                0 => [WriteOperation.FreezeRange(Range(), snapshot: 1)],
                1 or 2 => [WriteOperation.CheckRange(Range(), count: 0, SHA256.HashData([])), Operation()],
                _ => [Operation(), Operation()],
            },
        };

        KeyRange Range() => prng.Chance(1, 2) ? KeyRange.From(Key()) : KeyRange.Between(default, Key());

        ReadOnlyMemory<byte> Key() => TestRegion.Bytes($"{"abcdef"[prng.NextBelow(6)]}");

        long Ticks() => ((long[])[0, TimeSpan.TicksPerHour, DateTime.MaxValue.Ticks, long.MaxValue])[prng.NextBelow(4)];

        WriteOperation Operation() => prng.NextBelow(8) switch
        {
            > 3 => WriteOperation.Add(Key(), prng.NextBetween(-2, 2)).IfNumber(ConditionKind.AtLeast, -1),
            0 => WriteOperation.Check(Key()).ReturnPrevious(),
            1 => WriteOperation.Add(Key(), 1).IfNumber(ConditionKind.AtMost, 1),
            2 => WriteOperation.Put(Key(), Key()) with { KeepsExpiry = true, LifeMilliseconds = 3 },
            _ => WriteOperation.Delete(Key()),
        };
    }
}
