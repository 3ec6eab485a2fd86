using Sampan.Tidy.Tests.Core;

namespace Sampan.Tidy.Tests.Projects;

/// <summary>
/// Checks of project files. Each function takes values, so that tests can call it with examples.
/// </summary>
internal static class ProjectRules
{
    // The folders of src, from the bottom to the top.
    private static readonly string[] _folders =
    [
        "engine", "embedding", "regions", "queue", "rpc", "etcd", "services", "kubernetes", "server", "Sampan.Cli",
        "testing",
    ];

    /// <summary>A pure project references no project that calls the operating system, and no web framework.</summary>
    public static IEnumerable<string> Kinds(ProjectFile project, IEnumerable<ProjectFile> all)
    {
        if (project.Kind != ProjectKind.Pure)
        {
            return [];
        }

        return all.Where(other => other.Kind == ProjectKind.Io)
            .Select(other => other.Name)
            .Intersect(project.ProjectReferences, StringComparer.Ordinal)
            .Concat(project.FrameworkReferences)
            .Select(reference => $"{project.Path}: a pure project may not reference {reference}");
    }

    /// <summary>A project shows its internals only to projects that reference it.</summary>
    public static IEnumerable<string> Friends(ProjectFile project, IEnumerable<ProjectFile> all)
    {
        var users = all.Where(other => other.ProjectReferences.Contains(project.Name, StringComparer.Ordinal))
            .Select(other => other.Property("AssemblyName") ?? other.Name);
        return project.Friends.Except(users, StringComparer.Ordinal)
            .Select(friend => $"{project.Path}: {friend} does not reference it, so it may not see its internals");
    }

    /// <summary>A project of <c>src</c> uses only the code of its own folder and of the folders before it.</summary>
    public static IEnumerable<string> Direction(ProjectFile project)
    {
        var own = project.Path.Split('/')[1];
        if (!_folders.Contains(own, StringComparer.Ordinal))
        {
            return [$"{project.Path}: the folder {own} is not one of {string.Join(", ", _folders)}"];
        }

        var allowed = _folders[..(Array.IndexOf(_folders, own) + 1)];
        return project.UsedPaths
            .Where(path => path.Split('/') is ["src", var used, ..] && !allowed.Contains(used, StringComparer.Ordinal))
            .Select(path => $"{project.Path}: {own} may not use {path}, only {string.Join(", ", allowed)}");
    }

    /// <summary>
    /// The solution contains every project, except samples and templates that are built from the packages.
    /// </summary>
    public static IEnumerable<string> Membership(IReadOnlyList<ProjectFile> projects, string solution)
    {
        foreach (var project in projects)
        {
            var isOfPackages = !project.IsShipped
                && project.PackageReferences.Any(name => name.StartsWith("Sampan.", StringComparison.Ordinal));
            if (!isOfPackages && !solution.Contains($"\"{project.Path}\"", StringComparison.Ordinal))
            {
                yield return $"{project.Path}: not in Sampan.slnx";
            }
        }
    }
}
