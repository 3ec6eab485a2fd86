using System.Text.Json;
using Microsoft.Extensions.Logging;

namespace Sampan.Selection;

/// <summary>Keeps a <see cref="RegistryCopy"/> across restarts. Only its first failure is logged.</summary>
internal sealed class RegistryFile(string path, ILogger logger)
{
    private bool _hasFailed;

    /// <summary>Returns the copy; null if there is no usable file.</summary>
    public RegistryCopy? Read()
    {
        if (!File.Exists(path))
        {
            return null;
        }

        RegistryCopy? copy = null;
        Try(() =>
        {
            (copy, var problem) = RecordReader.Parse(
                File.ReadAllBytes(path),
                RegistryJson.Default.RegistryCopy,
                read => read.Format == RegistryCopy.CurrentFormat ? null : "it has an unknown format");
            Report(problem);
        });
        return copy;
    }

    /// <summary>Replaces the file. If that fails, the old file stays.</summary>
    public void Write(RegistryCopy copy) => Try(() =>
    {
        // Instances on one computer share the file.
        var next = new FileInfo($"{path}.{Path.GetRandomFileName()}");
        next.Directory?.Create();
        try
        {
            File.WriteAllText(next.FullName, JsonSerializer.Serialize(copy, RegistryJson.Default.RegistryCopy));
            File.Move(next.FullName, path, overwrite: true);
        }
        finally
        {
            next.Delete();
        }
    });

    private void Try(Action use)
    {
        try
        {
            use();
        }
        catch (IOException exception)
        {
            Report(exception.Message);
        }
        catch (UnauthorizedAccessException exception)
        {
            Report(exception.Message);
        }
    }

    private void Report(string? problem)
    {
        if (problem is not null && !_hasFailed)
        {
            _hasFailed = true;
            Log.FileFailed(logger, path, problem);
        }
    }
}
