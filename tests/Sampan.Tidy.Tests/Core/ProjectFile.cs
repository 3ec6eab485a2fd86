using System.Xml.Linq;

namespace Sampan.Tidy.Tests.Core;

/// <summary>The contents of a project file, read as text, without MSBuild.</summary>
internal sealed class ProjectFile
{
    private readonly XDocument _document;

    /// <summary>A project at <paramref name="path"/>, relative to the root.</summary>
    public ProjectFile(string path, string text)
    {
        Path = path;
        Name = System.IO.Path.GetFileNameWithoutExtension(path);
        _document = XDocument.Parse(text);
        Kind = Property("SampanProjectKind") is { } kind ? Enum.Parse<ProjectKind>(kind, ignoreCase: true) : null;
        RootNamespace = Property("RootNamespace") ?? Name;
    }

    /// <summary>Relative to the root, with slashes.</summary>
    public string Path { get; }

    /// <summary>The project's name.</summary>
    public string Name { get; }

    /// <summary>Whether the project is in <c>src</c>.</summary>
    public bool IsShipped => Path.StartsWith("src/", StringComparison.Ordinal);

    /// <summary>The kind, which every project of <c>src</c> has, or null.</summary>
    public ProjectKind? Kind { get; }

    /// <summary>The namespace of the files at the top of the project.</summary>
    public string RootNamespace { get; }

    /// <summary>Names of the projects it references.</summary>
    public IEnumerable<string> ProjectReferences => Includes("ProjectReference").Select(NameOf);

    /// <summary>The projects and linked files that it is compiled with, relative to the root.</summary>
    public IEnumerable<string> UsedPaths =>
        _document.Descendants()
            .Where(element => element.Name.LocalName is "ProjectReference" or "Compile" or "Protobuf"
                && element.Attribute("ReferenceOutputAssembly")?.Value is not "false")
            .Select(element => element.Attribute("Include")?.Value.Replace('\\', '/'))
            .OfType<string>()
            .Select(path => new Uri(new Uri($"file:///{Path}"), path).AbsolutePath[1..]);

    /// <summary>Packages it references.</summary>
    public IEnumerable<string> PackageReferences => Includes("PackageReference");

    /// <summary>Shared frameworks it references.</summary>
    public IEnumerable<string> FrameworkReferences => Includes("FrameworkReference");

    /// <summary>Assemblies that see its internals.</summary>
    public IEnumerable<string> Friends => Includes("InternalsVisibleTo");

    /// <summary>The last value of a property, or null.</summary>
    public string? Property(string name) =>
        _document.Descendants().LastOrDefault(element => element.Name.LocalName == name)?.Value;

    /// <summary>Names of the referenced projects that are in a package: <c>this</c> or <c>other</c>.</summary>
    public IEnumerable<string> ReferencesInPackage(string package) =>
        _document.Descendants("ProjectReference")
            .Where(element => element.Attribute("Package")?.Value == package)
            .Select(element => NameOf(element.Attribute("Include")?.Value ?? string.Empty));

    private static string NameOf(string path) => System.IO.Path.GetFileNameWithoutExtension(path.Replace('\\', '/'));

    private IEnumerable<string> Includes(string item) =>
        _document.Descendants()
            .Where(element => element.Name.LocalName == item)
            .Select(element => element.Attribute("Include")?.Value)
            .OfType<string>();
}
