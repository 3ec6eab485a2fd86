using System.Text.Json;
using Sampan.Base;
using Sampan.Json;

namespace Sampan.Guard;

/// <summary>Calls the constructors, accessors and converters of an application, which may throw anything.</summary>
internal static class UserCode
{
    /// <summary>Returns the exception of a call, or null. Lack of memory says nothing about the state.</summary>
    public static Exception? Try(Action call)
    {
        try
        {
            call();
            return null;
        }
        catch (Exception exception) when (exception is not (InvariantViolationException or OutOfMemoryException))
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
