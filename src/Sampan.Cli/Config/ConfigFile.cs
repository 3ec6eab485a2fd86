using Sampan.Documents;
using Sampan.Io;
using Sampan.Operations.Documents;

namespace Sampan.Cli.Config;

/// <summary>Reads a file like <c>appsettings.json</c>.</summary>
internal static class ConfigFile
{
    // More than a release can have.
    private const int BytesMax = 16 * 1024 * 1024;

    // A map of tenants can exceed the size of one release.
    private const int ExpandedBytesMax = 4 * BytesMax;

    /// <summary>Returns its values and its shape.</summary>
    /// <exception cref="PublishException">The file cannot be read; the message names the line.</exception>
    public static DocumentText Read(string path)
    {
        try
        {
            return DocumentText.Parse(TextFile.Read(path, BytesMax), path, ExpandedBytesMax);
        }
        catch (InvalidDataException exception)
        {
            throw new PublishException(exception.Message);
        }
        catch (IOException exception)
        {
            throw new PublishException($"{path} cannot be read: {exception.Message}");
        }
        catch (UnauthorizedAccessException exception)
        {
            throw new PublishException($"{path} cannot be read: {exception.Message}");
        }
    }
}
