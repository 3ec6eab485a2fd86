using System.Globalization;

namespace Sampan.Robustness.Tests;

/// <summary>The environment variables that make a test run longer, or select its faults.</summary>
internal static class RunSettings
{
    /// <summary>Returns the number in a variable, or the usual one.</summary>
    public static int Read(string name, int usual) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), CultureInfo.InvariantCulture, out var set) ? set : usual;
}
