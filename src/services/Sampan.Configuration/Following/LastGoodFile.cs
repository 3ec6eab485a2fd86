using System.Text.Json;
using Microsoft.Extensions.Logging;
using Sampan.Documents;

namespace Sampan.Following;

/// <summary>
/// The values of the last run, with which a program starts while the cluster does not answer. Only the owner can read
/// the file.
/// </summary>
/// <param name="path">The file of this instance.</param>
/// <param name="service">
/// The service, whose other instances have files in the same folder; null if the user has set the path.
/// </param>
/// <param name="origin">The cluster and the root of this instance. Values from elsewhere are not used.</param>
/// <param name="logger">The log.</param>
internal sealed class LastGoodFile(string path, string? service, FileOrigin origin, ILogger logger)
{
    private const string StateVariable = "STATE_DIRECTORY";

    // A program that gets another port at each start writes another file each time.
    private static readonly TimeSpan _keptFor = TimeSpan.FromDays(30);

    // Guards _failure, which other threads read.
    private readonly Lock _gate = new();
    private string? _failure;

    /// <summary>Where the values are.</summary>
    public string Path => path;

    /// <summary>Why the values are not in the file; null if they are.</summary>
    public string? Failure
    {
        get
        {
            lock (_gate)
            {
                return _failure;
            }
        }
    }

    /// <summary>The default path.</summary>
    public static string DefaultPath(string service, string instance) =>
        System.IO.Path.Combine(DefaultFolder(), $"configuration-{service}-{instance.Replace(':', '-')}.json");

    /// <summary>The state directory of the systemd unit, or a folder in the application data of the user.</summary>
    public static string DefaultFolder()
    {
        var folder = (Environment.GetEnvironmentVariable(StateVariable) ?? string.Empty).Split(':')[0];
        if (folder.Length == 0)
        {
            folder = System.IO.Path.Combine(
                Environment.GetFolderPath(
                    Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify),
                "sampan");
        }

        return folder;
    }

    /// <summary>Whether the program can start with the values of an earlier run.</summary>
    public bool HasValues(IReadOnlyCollection<string> layers) => Find(layers) is not null;

    /// <summary>
    /// Returns the values of these layers for a start without the cluster's values, because of this problem. Throws
    /// <see cref="EtcdException"/> if no file has them.
    /// </summary>
    /// <param name="layers">The names of the layers.</param>
    /// <param name="problem">Why the cluster's values cannot be used.</param>
    /// <param name="isAnswered">Whether the cluster answered.</param>
    public IReadOnlyList<LayerValues> ReadInstead(IReadOnlyCollection<string> layers, string problem, bool isAnswered)
    {
        var own = Read(path, out var failure);
        if (failure is not null)
        {
            Log.FileFailed(logger, path, failure.Message);
        }

        if (Find(layers) is var (file, values))
        {
            var isForeign = !origin.Accepts(own?.Origin) && string.Equals(file, path, StringComparison.Ordinal);
            Log.StartedFromFile(logger, isForeign ? $"{file}, which is from {own?.Origin}" : file, problem);
            return values;
        }

        var sentence = problem.TrimEnd('.');
        if (own is not null)
        {
            var difference = MayUse(own) ? "contains other documents" : $"is from {own.Origin}";
            throw new EtcdException($"{sentence}, and the last-good file {path} {difference}.");
        }

        var reason = failure switch
        {
            null => $"there is no last-good file ({path})",
            JsonException => $"the last-good file {path} is damaged",
            _ => $"the last-good file {path} cannot be read: {failure.Message.TrimEnd('.')}",
        };
        var advice = isAnswered ? string.Empty : " For a local cluster run 'sampan dev'.";
        throw new EtcdException($"{sentence}, and {reason}.{advice}");
    }

    /// <summary>Replaces the file. If that fails, the old one stays.</summary>
    public void Write(LastGoodValues values)
    {
        if (path.Length == 0)
        {
            return;
        }

        try
        {
            if (System.IO.Path.GetDirectoryName(path) is { Length: > 0 } folder)
            {
                Directory.CreateDirectory(folder);
            }

            var next = path + ".new";
            File.Delete(next);
            using (var file = new FileStream(next, Options()))
            {
                JsonSerializer.Serialize(file, values with { Origin = origin }, DocumentJson.Readable.LastGoodValues);
            }

            File.Move(next, path, overwrite: true);
            SetFailure(null);
            DeleteOld([.. values.Layers.Keys]);
        }
        catch (IOException exception)
        {
            SetFailure(exception);
        }
        catch (UnauthorizedAccessException exception)
        {
            SetFailure(exception);
        }
    }

    private static FileStreamOptions Options()
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        return options;
    }

    // Returns null without a failure if the file does not exist.
    private static LastGoodValues? Read(string file, out Exception? failure)
    {
        failure = null;
        if (file.Length == 0)
        {
            return null;
        }

        try
        {
            var (values, problem) = RecordReader.Parse(File.ReadAllBytes(file), DocumentJson.Readable.LastGoodValues);
            failure = problem is null ? null : new JsonException(problem);
            return values;
        }
        catch (FileNotFoundException)
        {
            return null;
        }
        catch (DirectoryNotFoundException)
        {
            return null;
        }
        catch (IOException exception)
        {
            failure = exception;
        }
        catch (UnauthorizedAccessException exception)
        {
            failure = exception;
        }

        return null;
    }

    // A file that the user has named stays valid when the endpoints change, for example to a second site.
    private bool MayUse(LastGoodValues own) =>
        service is null ? origin.HasRootOf(own.Origin) : origin.Accepts(own.Origin);

    // The file of this instance, or else the newest one of another instance.
    private (string File, IReadOnlyList<LayerValues> Values)? Find(IReadOnlyCollection<string> layers)
    {
        if (Read(path, out _) is { } own && MayUse(own) && own.TryGet(layers, out var values))
        {
            return (path, values);
        }

        // Once the service records origins, a file without one is likely an old file of another environment.
        var files = FilesOfService();
        var marked = Array.FindAll(files, file => Read(file, out _) is { Origin: not null } one && IsOwn(one, layers));
        foreach (var file in (marked.Length > 0 ? marked : files).OrderByDescending(File.GetLastWriteTimeUtc))
        {
            if (ReadOther(file, layers) is { } other && other.TryGet(layers, out values))
            {
                return (file, values);
            }
        }

        return null;
    }

    // The file that was just written tells the time. It also has the values for instances whose file is deleted.
    private void DeleteOld(IReadOnlyCollection<string> layers)
    {
        try
        {
            var oldest = File.GetLastWriteTimeUtc(path) - _keptFor;
            foreach (var file in FilesOfService().Where(file => File.GetLastWriteTimeUtc(file) < oldest))
            {
                if (ReadOther(file, layers) is not null)
                {
                    File.Delete(file);
                }
            }
        }
        catch (IOException)
        {
            // The next write tries again.
        }
        catch (UnauthorizedAccessException)
        {
            // The file belongs to another user.
        }
    }

    private LastGoodValues? ReadOther(string file, IReadOnlyCollection<string> layers) =>
        Read(file, out _) is { } values && IsOwn(values, layers) && origin.Accepts(values.Origin) ? values : null;

    // The name is not enough: configuration-orders-*.json is also the file of the service orders-eu.
    private bool IsOwn(LastGoodValues values, IReadOnlyCollection<string> layers) =>
        service is not null && values.IsOf(service, layers);

    private string[] FilesOfService()
    {
        if (service is null || System.IO.Path.GetDirectoryName(path) is not { Length: > 0 } folder)
        {
            return [];
        }

        try
        {
            return Directory.GetFiles(folder, $"configuration-{service}-*.json");
        }
        catch (IOException)
        {
            // There is no folder before the first run.
            return [];
        }
        catch (UnauthorizedAccessException)
        {
            // The user may only open files whose names are known.
            return [];
        }
    }

    private void SetFailure(Exception? exception)
    {
        lock (_gate)
        {
            _failure = exception is null
                ? null
                : $"The last-good file {path} cannot be written, so the next start needs the cluster: "
                    + $"{exception.Message} Set LastGoodFile to another path, or to an empty one for no file.";
        }

        if (exception is not null)
        {
            Log.FileFailed(logger, path, exception.Message);
        }
    }
}
