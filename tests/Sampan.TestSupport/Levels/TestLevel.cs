namespace Sampan.TestSupport.Levels;

/// <summary>
/// The level of this run. It is the quick level, also in an IDE, unless the variable <c>TEST_LEVEL</c> names another.
/// </summary>
public static class TestLevel
{
    // The name has no prefix SAMPAN_, because the servers of earlier releases refuse unknown settings.
    private static readonly string? _name = Environment.GetEnvironmentVariable("TEST_LEVEL")?.Trim();

    /// <summary>Whether only the quick tests run.</summary>
    public static bool IsQuick => Rank == 0;

    /// <summary>Whether the nightly tests run. A slow test that names a part tries more cases then.</summary>
    public static bool IsNightly => Rank == 2;

    /// <summary>How long one test may take. Only a test that hangs needs so long.</summary>
    public static TimeSpan TimeLimit => TimeSpan.FromMinutes(Rank switch { 0 => 6, 1 => 20, _ => 120 });

    /// <summary>The step of a sweep over positions, with the same effect as <see cref="Cases"/>.</summary>
    public static int Stride => IsQuick ? 5 : 1;

    private static int Rank => RankOf(string.IsNullOrEmpty(_name) ? "quick" : _name);

    /// <summary>
    /// Returns how many of its cases a sweep tries: a fifth in the quick level, and otherwise all of them. Such a test
    /// has the trait <c>Level=Sweep</c>, which makes it run in the nightly part <c>seeds</c> too.
    /// </summary>
    public static int Cases(int all) => (all + Stride - 1) / Stride;

    /// <summary>Fails in the quick level. Fixtures that are expensive or depend on real time call this.</summary>
    public static void RequireSlow() => Assert.False(
        IsQuick, "This test starts a real member, so it needs [Trait(\"Level\", \"Slow\")].");

    /// <summary>Whether this run includes the tests with this value of the trait <c>Level</c>.</summary>
    internal static bool Includes(string level) => level is "Sweep" || RankOf(level) <= Rank;

    private static int RankOf(string level) => level.ToUpperInvariant() switch
    {
        "QUICK" => 0,
        "SLOW" => 1,
        "NIGHTLY" => 2,
        _ => throw new InvalidOperationException($"The test level is '{level}'; it must be quick, slow or nightly."),
    };
}
