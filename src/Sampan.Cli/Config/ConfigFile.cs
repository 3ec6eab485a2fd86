using Sampan.Documents;
using Sampan.Operations.Documents;
using Sampan.Server;

namespace Sampan.Cli.Config;

/// <summary>Reads a file like <c>appsettings.json</c>.</summary>
internal static class ConfigFile
{
    // More than a release can have.
    private const int BytesMax = 16 * 1024 * 1024;

    /// <summary>Returns its values and its shape.</summary>
    /// <exception cref="PublishException">The file cannot be read; the message names the line.</exception>
    public static DocumentText Read(string path)
    {
        try
        {
            return DocumentText.Parse(TextFile.Read(path, BytesMax), path);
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
