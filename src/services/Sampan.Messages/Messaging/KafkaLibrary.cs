using System.Reflection;
using System.Runtime.InteropServices;
using Confluent.Kafka;

namespace Sampan.Messaging;

/// <summary>Makes Confluent.Kafka load the librdkafka of its NuGet package. Any thread.</summary>
/// <remarks>
/// The package's librdkafka.so needs a SASL library that Debian and Ubuntu lack. Confluent.Kafka would then try another
/// variant of the package, but .NET first searches the system's folders. It can find an older librdkafka there, which
/// loads, and fails when a consumer calls a function that it lacks.
/// </remarks>
internal static class KafkaLibrary
{
    private static readonly string[] _variants = ["librdkafka.so", "centos8-librdkafka.so"];
    private static readonly Lazy<nint> _packaged = new(Load);

    /// <summary>Does nothing if the application has already loaded a library, or selects one itself.</summary>
    public static void PreferPackaged()
    {
        if (!OperatingSystem.IsLinux() || Library.IsLoaded)
        {
            return;
        }

        try
        {
            NativeLibrary.SetDllImportResolver(typeof(Library).Assembly, Resolve);
        }
        catch (InvalidOperationException)
        {
            // The assembly has a resolver: that of the application, or this one.
        }
    }

    /// <summary>Whether the loaded library is older than Confluent.Kafka, which has the same version numbers.</summary>
    public static bool IsOutdated() => typeof(Library).Assembly.GetName().Version is { } expected
        && Library.Version < ((expected.Major << 24) | (expected.Minor << 16));

    private static nint Resolve(string name, Assembly assembly, DllImportSearchPath? paths) =>
        name is "librdkafka" ? _packaged.Value : 0;

    // With 0, .NET searches as usual. The package has no library for some platforms.
    private static nint Load()
    {
        var folders = $"{AppContext.GetData("NATIVE_DLL_SEARCH_DIRECTORIES")}"
            .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries).Append(AppContext.BaseDirectory);
        foreach (var path in folders.SelectMany(_ => _variants, Path.Combine))
        {
            if (NativeLibrary.TryLoad(path, out var library))
            {
                return library;
            }
        }

        return 0;
    }
}
