using Sampan.Base;

namespace Sampan.Load.Regions;

/// <summary>
/// Draws ranks from 0, where rank r has a weight of 1 / (r + 1)^0.99, as in YCSB. It searches the sums of the weights.
/// </summary>
internal sealed class Zipfian
{
    private const double Exponent = 0.99;

    private readonly double[] _sums;

    /// <summary>A distribution of this many ranks.</summary>
    public Zipfian(int count)
    {
        var sum = 0.0;
        _sums = [.. Enumerable.Range(1, count).Select(rank => sum += Math.Pow(rank, -Exponent))];
    }

    /// <summary>Returns the next rank.</summary>
    public int Next(Prng random)
    {
        var found = Array.BinarySearch(_sums, (random.Next() >> 11) / (double)(1L << 53) * _sums[^1]);
        return found < 0 ? ~found : found;
    }
}
