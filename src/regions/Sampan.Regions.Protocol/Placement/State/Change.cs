namespace Sampan.Placement.State;

/// <summary>Compares measurements, which always change a little.</summary>
internal static class Change
{
    /// <summary>Whether a value differs from the earlier one by more than a tenth.</summary>
    public static bool IsLarge(long earlier, long now) => Math.Abs(now - earlier) > Math.Max(earlier, now) / 10;
}
