using System.Text.Json;
using Sampan.Base;

namespace Sampan.Json;

/// <summary>Calls the constructors, accessors and converters of an application, which may throw anything.</summary>
internal static class UserCode
{
    /// <summary>Whether an exception is a fault of the application. Lack of memory says nothing about it.</summary>
    public static bool MayThrow(Exception exception) =>
        exception is not (InvariantViolationException or OutOfMemoryException);

    /// <summary>Returns the exception of a call, or null.</summary>
    public static Exception? Try(Action call)
    {
        try
        {
            call();
            return null;
        }
        catch (Exception exception) when (MayThrow(exception))
        {
            return exception;
        }
    }

    /// <summary>Describes why a state cannot be saved.</summary>
    public static string Describe(Exception thrown) =>
        thrown is JsonException { Path: { } path } && path.Count(letter => letter == '.') > JsonContract.DepthMax / 8
            ? $"{string.Join('.', path.Split('.').Take(8))}... refers to its own parent, or is nested more than "
                + $"{JsonContract.DepthMax} levels deep. Store the key of the other object instead of a reference"
            : StoredJson.Clean(thrown.Message).TrimEnd('.');
}
