using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Sampan.Tidy.Tests.Core;

/// <summary>One C# file: its path, its lines and its syntax, parsed once for all rules.</summary>
internal sealed class SourceFile
{
    private const string Prefix = "Sampan.";

    private static readonly CSharpParseOptions _options =
        new(LanguageVersion.Preview, DocumentationMode.None);

    /// <summary>A file at <paramref name="path"/>, relative to the root of the repository.</summary>
    public SourceFile(string path, string text)
    {
        Path = path;
        Lines = text.Split('\n');
        Root = (CompilationUnitSyntax)CSharpSyntaxTree.ParseText(text, _options).GetRoot();
        var segments = path.Split('/');
        Area = segments.Length > 1 ? segments[0] : string.Empty;
        var named = Array.FindIndex(segments[..^1], name => name.StartsWith(Prefix, StringComparison.Ordinal));
        var at = Math.Max(1, named);
        ProjectName = segments.Length > at + 1 ? segments[at] : string.Empty;
        Folder = segments.Length > at + 2 ? string.Join('.', segments[(at + 1)..^1]) : string.Empty;
        Project = Area is "src" or "tests"
            ? Checkout.Projects.Find(project => project.Name == ProjectName && project.Kind is not null)
            : null;
        Stem = System.IO.Path.GetFileNameWithoutExtension(path);
    }

    /// <summary>Relative to the root, with slashes.</summary>
    public string Path { get; }

    /// <summary>The first folder of the path: <c>src</c>, <c>tests</c>, <c>eng</c> ...</summary>
    public string Area { get; }

    /// <summary>The project's name: the first folder that begins with <c>Sampan.</c>, or the second one.</summary>
    public string ProjectName { get; }

    /// <summary>Folders below the project, joined by dots; empty at the top.</summary>
    public string Folder { get; }

    /// <summary>
    /// The project, if it is in <c>src</c> or has the simulator's workloads. Some rules apply only to these projects.
    /// </summary>
    public ProjectFile? Project { get; }

    /// <summary>The file's name without <c>.cs</c>.</summary>
    public string Stem { get; }

    /// <summary>The text, line by line.</summary>
    public IReadOnlyList<string> Lines { get; }

    /// <summary>The syntax tree.</summary>
    public CompilationUnitSyntax Root { get; }

    /// <summary>
    /// Whether the rules do not apply: a tool wrote the file, or it must stay as an earlier version had it.
    /// </summary>
    public static bool IsExempt(string path) =>
        path.EndsWith(".g.cs", StringComparison.Ordinal) || path.EndsWith(".Designer.cs", StringComparison.Ordinal)
        || path.StartsWith("tests/compatibility/", StringComparison.Ordinal);

    /// <summary>The one-based line on which a node or token begins.</summary>
    public static int LineOf(SyntaxNodeOrToken at) =>
        at.SyntaxTree!.GetLineSpan(at.Span).StartLinePosition.Line + 1;

    /// <summary>
    /// Whether there is a comment at the end of the one-based <paramref name="line"/> or on the line above.
    /// </summary>
    public bool IsExplained(int line) => HasComment(line, alone: false) || HasComment(line - 1, alone: true);

    private bool HasComment(int line, bool alone)
    {
        if (line < 1 || line > Lines.Count)
        {
            return false;
        }

        var text = Lines[line - 1].Trim();
        return alone
            ? text.StartsWith("//", StringComparison.Ordinal) && !text.StartsWith("///", StringComparison.Ordinal)
            : text.Contains("// ", StringComparison.Ordinal);
    }
}
