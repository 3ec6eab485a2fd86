namespace Sampan.TestSupport.Processes;

/// <summary>The binary <c>sampan</c> that tests start as a server or as the CLI.</summary>
public static class TestedProgram
{
    // eng/test sets it above the quick level. The name has no prefix SAMPAN_, which is for the server's settings.
    private static readonly string? _published = Environment.GetEnvironmentVariable("TESTED_SAMPAN");

    /// <summary>Whether it is the Native AOT binary that users install, and not the build beside the tests.</summary>
    public static bool IsPublished => !string.IsNullOrEmpty(_published);

    /// <summary>The path of the binary.</summary>
    public static string Path =>
        string.IsNullOrEmpty(_published) ? System.IO.Path.Combine(AppContext.BaseDirectory, "sampan") : _published;
}
