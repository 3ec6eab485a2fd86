using System.Reflection;
using Sampan.TestSupport.Levels;
using Xunit.Sdk;

namespace Sampan.TestClusters;

/// <summary>Runs a theory with one kind of server. It is skipped with a reason if a program is not installed.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class OnServerAttribute : DataAttribute, INeedsPrograms
{
    private readonly ServerKind _kind;
    private readonly string[] _programs;

    /// <summary>Skips the test if the server or another program is missing.</summary>
    public OnServerAttribute(ServerKind kind, params string[] programs)
    {
        _kind = kind;
        _programs = kind == ServerKind.Etcd ? [.. programs, "etcd"] : programs;
        var missing = _programs.FirstOrDefault(name => !IsInstalled(name));
        Skip = missing is null ? null : $"{missing} is not installed";
    }

    /// <inheritdoc/>
    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [[_kind]];

    /// <inheritdoc/>
    public bool NeedsPrograms(IReadOnlyList<object?> arguments) => _programs.Length > 0 && arguments.Contains(_kind);

    /// <inheritdoc/>
    public bool IsOnEtcd(IReadOnlyList<object?> arguments) => _kind == ServerKind.Etcd && arguments.Contains(_kind);

    private static bool IsInstalled(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? string.Empty)
            .Split(Path.PathSeparator).Any(folder => File.Exists(Path.Combine(folder, program)));
}
