using Sampan.Base;

namespace Sampan.Io.Windows;

/// <summary>
/// Repeats a file call that another program prevents for a short time. The waits double, and end after four seconds.
/// </summary>
/// <param name="wait">Blocks for a time.</param>
internal sealed class FileConflicts(Action<TimeSpan> wait)
{
    private const int AttemptsMax = 12;

    /// <summary>Returns the last error number of the call; <see cref="WindowsError.None"/> if it succeeded.</summary>
    /// <param name="call">Returns its error number.</param>
    public int Repeat(Func<int> call)
    {
        for (var attempt = 0; ; attempt++)
        {
            var error = call();
            if (!WindowsError.IsConflict(error) || attempt == AttemptsMax)
            {
                return error;
            }

            wait(Backoff.Delay(TimeSpan.FromMilliseconds(1), TimeSpan.MaxValue, attempt));
        }
    }
}
