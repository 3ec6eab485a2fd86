using Sampan.Base;
using Sampan.Regions.Protocol;

namespace Sampan.Regions.Machine.Tests;

/// <summary>Purpose: a numeric intent has exactly the numbers that give its write the same outcome.</summary>
public sealed class KeyNeedTests
{
    private static readonly byte[] _key = [1];
    private static readonly long[] _numbers =
        [long.MinValue, long.MinValue + 2, -3, -2, -1, 0, 1, 2, 3, long.MaxValue - 2, long.MaxValue];

    [Fact]
    public void Bounds_contain_exactly_the_numbers_with_the_same_outcome()
    {
        var prng = new Prng(96);
        for (var i = 0; i < 5000; i++)
        {
            var operations = Enumerable.Range(0, prng.NextBetween(1, 4)).Select(_ => Draw(prng)).ToArray();
            var first = _numbers[prng.NextBelow(_numbers.Length)];
            var (outcome, amount) = Run(operations, first);

            var need = KeyNeed.Of(operations, _key, Stored(first), timeTicks: 0);

            if (need.Number is not { } number)
            {
                Assert.False(amount >= long.MinValue && amount <= long.MaxValue);
                continue;
            }

            Assert.Equal(amount, number.Amount);
            Assert.All(_numbers, other => Assert.Equal(
                Run(operations, other).Outcome == outcome, other >= number.Least && other <= number.Most));
        }
    }

    [Fact]
    public void Refusal_after_the_deletion_of_a_range_needs_the_key_for_itself()
    {
        WriteOperation[] operations =
            [WriteOperation.DeleteRange(default, default), WriteOperation.Put(_key, _key).IfAbsent()];

        Assert.Equal(KeyNeed.Unchanged, KeyNeed.Of(operations.AsSpan(1), _key, Stored(1), timeTicks: 0));
        Assert.Equal(KeyNeed.Exclusive, KeyNeed.Of(operations, _key, Stored(1), timeTicks: 0));
    }

    private static StoredValue Stored(long number) => new(1, OperationEffects.TextOf(number));

    private static WriteOperation Draw(Prng prng)
    {
        var operation = prng.Chance(1, 4)
            ? WriteOperation.Check(_key)
            : WriteOperation.Add(_key, _numbers[prng.NextBelow(_numbers.Length)]);
        var bound = prng.Chance(1, 2) ? ConditionKind.AtLeast : ConditionKind.AtMost;
        return prng.Chance(1, 3) ? operation : operation.IfNumber(bound, _numbers[prng.NextBelow(_numbers.Length)]);
    }

    private static (string Outcome, Int128 Amount) Run(WriteOperation[] operations, long first)
    {
        var stored = Stored(first);
        foreach (var (position, operation) in operations.Index())
        {
            if (OperationEffects.Judge(operation, stored) != RegionStatus.Done)
            {
                return ($"condition {position}", 0);
            }

            if (operation.Kind == OperationKind.Add)
            {
                if (OperationEffects.ValueAfter(operation, stored) is not { } next)
                {
                    return ($"overflow {position}", 0);
                }

                stored = new(1, next);
            }
        }

        return ("done", (Int128)OperationEffects.NumberIn(stored).GetValueOrDefault() - first);
    }
}
