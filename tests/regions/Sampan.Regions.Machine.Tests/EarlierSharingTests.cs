using System.Security.Cryptography;
using Sampan.Base;
using Sampan.Regions.Machine.State;
using Sampan.Regions.Machine.Tests.Fixture;
using Sampan.Regions.Protocol;
using Sampan.Sessions;

namespace Sampan.Regions.Machine.Tests;

/// <summary>Purpose: until a region shares numbers, it applies each step as a replica of version 0.4 does.</summary>
public sealed class EarlierSharingTests
{
    private const int Steps = 20_000;

    private static readonly long[] _numbers = [long.MinValue, -9, -3, -2, -1, 0, 0, 1, 1, 2, 3, 9, long.MaxValue];

    /// <summary>Release 0.3 has computed these hashes, and version 0.4 has the same ones.</summary>
    [Theory]
    [InlineData(false, "69ce72e37b5a2fc0")]
    [InlineData(true, "df3ddac95e9fbf58")]
    public void Random_steps_have_the_results_and_the_state_of_that_release(bool sharesKeys, string expected)
    {
        var prng = new Prng(96);
        var region = new TestRegion(1, hasAllKeys: true);
        _ = sharesKeys ? region.Apply(TestRegion.ShareKeys) : null;
        var prepared = new List<(TransactionStep Step, bool MayCommit)>();
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        for (var number = 1UL; number <= Steps; number++)
        {
            var step = prepared.Count > prng.NextBelow(12) ? Resolve(prng, prepared, number) : Begin(prng, number);
            var command = TransactionStep.CommandOf(step.Encode().Span, step.Command);
            RequestFormat.Place(command, new SessionPosition(region.Session, number, number));
            region.TimeTicks += prng.NextBelow(40) * TimeSpan.TicksPerMillisecond;
            var answer = region.ApplyMove(command).Found[0].Value.ToArray();
            hash.AppendData(answer);
            if (step.Kind == TransactionStepKind.Prepare && TestRegion.Decode(answer) is { DeadlineTicks: > 0 } result)
            {
                prepared.Add((step, result.Status == RegionStatus.Done));
            }

            if (number % 50 == 0)
            {
                using var snapshot = MemorySnapshot.Of(region.Machine);
                hash.AppendData(WithLowestFormat(snapshot.Bytes));
            }
        }

        Assert.Equal(expected, Convert.ToHexStringLower(hash.GetHashAndReset())[..16]);
    }

    // Those versions wrote the state in format 4, 5 or 6. Only its first and its last byte differ from format 7.
    private static byte[] WithLowestFormat(byte[] snapshot)
    {
        var stored = new ByteReader(snapshot).Bytes().ToArray();
        var state = RegionState.Decode(stored);
        var presence = state.HasPresenceSteps ? (byte)1 : (byte)0;
        byte[] lowest = state.SharesKeys ? [6, .. stored[1..^1], presence] : [(byte)(4 + presence), .. stored[1..^1]];
        return [.. BitConverter.GetBytes(lowest.Length), .. lowest, .. snapshot[(sizeof(int) + stored.Length)..]];
    }

    private static TransactionStep Resolve(Prng prng, List<(TransactionStep, bool)> prepared, ulong revision)
    {
        var position = prng.NextBelow(prepared.Count);
        var (step, mayCommit) = prepared[position];
        prepared.RemoveAt(position);
        return new(TransactionStepKind.Resolve, step.Id)
        {
            Keys = [.. step.Operations.Select(operation => operation.Key)],
            Revision = mayCommit && prng.Chance(3, 4) ? revision : 0,
        };
    }

    private static TransactionStep Begin(Prng prng, ulong number)
    {
        TransactionStepKind[] others =
            [TransactionStepKind.Write, TransactionStepKind.Decide, TransactionStepKind.Probe];
        return new(prng.Chance(2, 3) ? TransactionStepKind.Prepare : others[prng.NextBelow(others.Length)], number)
        {
            Home = TestRegion.Bytes("home"),
            StartTicks = 1 + prng.NextBelow(1000),
            DeadlineTicks = TimeSpan.TicksPerDay,
            Operations = [.. Enumerable.Range(0, prng.Chance(2, 3) ? 1 : 3).Select(_ => Draw(prng))],
        };
    }

    private static WriteOperation Draw(Prng prng)
    {
        var key = TestRegion.Bytes($"{"abc"[prng.NextBelow(3)]}");
        var add = WriteOperation.Add(key, _numbers[prng.NextBelow(_numbers.Length)]);
        var operation = prng.NextBelow(24) switch
        {
            0 or 1 => WriteOperation.Delete(key),
            2 or 3 => WriteOperation.Put(key, TestRegion.Bytes(prng.Chance(1, 8) ? "text" : "2")),
            4 or 5 or 6 => WriteOperation.Check(key),
            7 => add with { LifeMilliseconds = 200 },
            8 => add.ReturnPrevious(),
            _ => add,
        };
        var bound = _numbers[prng.NextBelow(_numbers.Length)];
        return prng.NextBelow(9) switch
        {
            0 or 1 => operation.IfNumber(ConditionKind.AtLeast, bound),
            2 or 3 => operation.IfNumber(ConditionKind.AtMost, bound),
            4 => operation.IfNumber(ConditionKind.AtLeast, bound).IfPresent(),
            5 => prng.Chance(1, 2) ? operation.IfPresent() : operation.IfAbsent(),
            _ => operation,
        };
    }
}
