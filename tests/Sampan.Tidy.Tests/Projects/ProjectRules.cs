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

    private static readonly string[] _analyzers =
        ["Meziantou.Analyzer", "Microsoft.CodeAnalysis.BannedApiAnalyzers"];

    private static readonly string[] _testPackages =
    [
        "Microsoft.NET.Test.Sdk", "xunit", "xunit.runner.visualstudio", "FsCheck", "Microsoft.CodeAnalysis.CSharp",
        "DotNext.Net.Cluster", "dotnet-etcd", "Google.Protobuf", "Grpc.Net.Client", "Grpc.Core.Api", "Grpc.Net.Common",
        "Microsoft.Diagnostics.NETCore.Client", "Microsoft.Diagnostics.Tracing.TraceEvent", "Selenium.WebDriver",
        "Npgsql", "OpenTelemetry.Extensions.Hosting", "Consul", "Microsoft.EntityFrameworkCore.Sqlite",
        "Microsoft.Data.Sqlite",
        "Npgsql.EntityFrameworkCore.PostgreSQL", "Microsoft.AspNetCore.Mvc.Testing", "Aspire.Hosting.Testing",
        "Aspire.Hosting.AppHost", "Aspire.Hosting.Dotnet",
        "Microsoft.Extensions.Caching.Hybrid",
        "RabbitMQ.Client", "Streamiz.Kafka.Net", "MySqlConnector", "Microting.EntityFrameworkCore.MySql",
        "Microsoft.Orleans.Server", "Yarp.ReverseProxy", "Confluent.Kafka", "WolverineFx.Kafka",
        "WolverineFx.EntityFrameworkCore", "WolverineFx.Postgresql", "WolverineFx.RuntimeCompilation",
    ];

    /// <summary>Checks the kind, the references and the friends of a project against the table.</summary>
    public static IEnumerable<string> Rights(ProjectFile project)
    {
        var row = ProjectTable.Find(project.SourceProject);
        if (row is null)
        {
            yield return $"{project.Path}: not in the table (tests/Sampan.Tidy.Tests/Core/ProjectTable.cs)";
            yield break;
        }

        var kind = project.Property("SampanProjectKind");
        if (!string.Equals(kind, row.Kind.ToString(), StringComparison.OrdinalIgnoreCase))
        {
            yield return $"{project.Path}: kind {kind ?? "missing"}, expected {row.Kind}";
        }

        foreach (var reference in project.ProjectReferences.Where(name => !row.MayReference.Contains(Short(name))))
        {
            yield return $"{project.Path}: may not reference {reference}";
        }

        foreach (var package in project.PackageReferences.Except(row.Packages, StringComparer.Ordinal))
        {
            yield return $"{project.Path}: may not use the package {package}";
        }

        foreach (var framework in project.FrameworkReferences.Where(_ => !row.IsWeb))
        {
            yield return $"{project.Path}: may not use {framework}";
        }

        if (project.Property("DisableTransitiveProjectReferences") is not null)
        {
            yield return $"{project.Path}: only Directory.Build.props may set DisableTransitiveProjectReferences";
        }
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
            var isOfPackages = !project.Path.StartsWith("src/", StringComparison.Ordinal)
                && project.PackageReferences.Any(name => name.StartsWith("Sampan.", StringComparison.Ordinal));
            if (!isOfPackages && !solution.Contains($"\"{project.Path}\"", StringComparison.Ordinal))
            {
                yield return $"{project.Path}: not in Sampan.slnx";
            }
        }
    }

    /// <summary>
    /// Every package is on the list of dependencies. Another one needs an architecture decision record.
    /// </summary>
    public static IEnumerable<string> Packages(ProjectFile central)
    {
        var known = ProjectTable.All.SelectMany(project => project.Packages).Concat(_analyzers).Concat(_testPackages);
        return central.PackageVersions
            .Except(known, StringComparer.Ordinal)
            .Select(package => $"{central.Path}: {package} is not on the list of dependencies");
    }

    /// <summary>No project references itself, directly or through others.</summary>
    public static IEnumerable<string> Cycles(IReadOnlyList<Project> projects) =>
        projects
            .Where(project => Dependencies(projects, project).Contains(project.Name))
            .Select(project => $"{project.Name} references itself");

    private static HashSet<string> Dependencies(IReadOnlyList<Project> projects, Project top)
    {
        var reached = new HashSet<string>(StringComparer.Ordinal);
        var open = new Queue<string>(top.MayReference);
        while (open.TryDequeue(out var name))
        {
            if (reached.Add(name))
            {
                projects.Single(project => project.Name == name).MayReference.ToList().ForEach(open.Enqueue);
            }
        }

        return reached;
    }

    private static string Short(string project) =>
        project.StartsWith("Sampan.", StringComparison.Ordinal) ? project["Sampan.".Length..] : project;
}
