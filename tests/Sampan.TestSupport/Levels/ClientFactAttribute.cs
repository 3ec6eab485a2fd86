namespace Sampan.TestSupport.Levels;

/// <summary>A test with programs of other projects. It is skipped with a reason if one of them is missing.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ClientFactAttribute : FactAttribute, INeedsPrograms
{
    /// <summary>Skips the test if one of the programs is missing.</summary>
    public ClientFactAttribute(params string[] programs) =>
        Skip = programs.Select(Absence).FirstOrDefault(reason => reason is not null);

    private static string? Absence(string program)
    {
        var isThere = (Environment.GetEnvironmentVariable("PATH") ?? string.Empty)
            .Split(Path.PathSeparator)
            .Append(RepositoryRoot.Path)
            .Any(folder => File.Exists(Path.Combine(folder, program)));
        return isThere ? null : $"{program} is not installed; eng/testing/peers says why";
    }
}
