using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using Sampan.Base;

namespace Sampan.Guarding;

/// <summary>Identifies the code of an application's states and commands.</summary>
internal static class BuildId
{
    /// <summary>Returns a hash of these types, their assemblies, and the libraries that those use.</summary>
    public static uint Of(Type[] types)
    {
        var assemblies = new HashSet<Assembly>();
        Array.ForEach(types, type => Add(type.Assembly, assemblies));
        var parts = types.Select(type => $"{type}")
            .Concat(assemblies.Select(assembly => $"{assembly.ManifestModule.ModuleVersionId}"));
        return Crc32C.Of(Encoding.UTF8.GetBytes(string.Join(' ', parts.Order(StringComparer.Ordinal))));
    }

    /// <summary>Reads an ID as messages print it; null for other text.</summary>
    public static uint? TryParse(string? text) =>
        uint.TryParse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var id) ? id : null;

    /// <summary>Whether the operator accepts what a build changes.</summary>
    public static bool IsAccepted(uint build, SampanOptions options) => TryParse(options.AcceptChanges) == build;

    /// <summary>Returns the end of a sentence that says how to accept what a build changes.</summary>
    public static string HowToAccept(uint build) => $"set the option AcceptChanges to {build:x8}";

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "A removed library is not used.")]
    private static void Add(Assembly assembly, HashSet<Assembly> found)
    {
        // A program that is compiled ahead of time cannot list its references.
        var names = found.Add(assembly) && RuntimeFeature.IsDynamicCodeSupported
            ? assembly.GetReferencedAssemblies()
            : [];
        foreach (var name in names.Where(
            one => one.Name?.Split('.')[0] is not ("System" or "Microsoft" or "netstandard")))
        {
            try
            {
                Add(Assembly.Load(name), found);
            }
            catch (IOException)
            {
                // A library that is missing does not run.
            }
        }
    }
}
