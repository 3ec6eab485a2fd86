using System.Text;
using Sampan.Io;
using Sampan.Secrets;

namespace Sampan.Cli.Config;

/// <summary>
/// Reads a secret from the terminal or from standard input. An argument would be visible in the list of processes and
/// in the shell's history.
/// </summary>
internal static class SecretInput
{
    // The largest value in UTF-16, with a byte order mark and a line break.
    private const int InputBytesMax = 2 * (SecretLimits.ValueBytesMax + 3);

    private static readonly TimeSpan _keyInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Returns the value, without the line break at its end.</summary>
    /// <exception cref="SecretException">The input is empty, too large, not text, or canceled.</exception>
    public static async Task<string> ReadAsync(ConfigDocument document, string name)
    {
        try
        {
            var value = await (Console.IsInputRedirected
                ? ReadInputAsync(name, document.Cancellation)
                : AskAsync(document, name));

            // An unset variable or a failed command in a pipeline must not erase a password.
            return value.Length > 0
                ? value
                : throw new SecretException($"The value of {name} is empty; type it, or pass it on standard input.");
        }
        catch (OperationCanceledException)
        {
            throw new SecretException($"The input was canceled, so {name} is unchanged.");
        }
        catch (InvalidDataException)
        {
            throw new SecretException(
                $"The value of {name} is not UTF-8 text; save text as UTF-8, and encode binary data as Base64.");
        }
        catch (IOException exception)
        {
            throw new SecretException($"The value of {name} cannot be read: {exception.Message}");
        }
    }

    private static async Task<string> ReadInputAsync(string name, CancellationToken cancellation)
    {
        await using var input = Console.OpenStandardInput();
        var bytes = new byte[InputBytesMax + 1];

        // The stream ignores the token while it waits.
        var count = await input.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellation)
            .AsTask().WaitAsync(cancellation);
        var text = count <= InputBytesMax ? TextFile.Decode(bytes[..count], name) : throw SecretValue.TooLarge(name);
        return text switch
        {
            [.. var value, '\r', '\n'] => value,
            [.. var value, '\n'] => value,
            _ => text,
        };
    }

    private static async Task<string> AskAsync(ConfigDocument document, string name)
    {
        // The first use turns off the terminal's echo, which must happen before the user sees the question.
        _ = Console.KeyAvailable;
        await document.Error.WriteAsync($"Value of {PlainText.Name(name)}: ");
        var typed = new StringBuilder();
        try
        {
            // Further lines of pasted text are read too, or the shell would run them as commands.
            while (typed is not [.., '\n'] || Console.KeyAvailable)
            {
                while (Console.KeyAvailable)
                {
                    Edit(typed, Console.ReadKey(intercept: true));
                }

                await Task.Delay(_keyInterval, document.Time, document.Cancellation);
            }
        }
        finally
        {
            await document.Error.WriteLineAsync();
        }

        return typed.ToString().TrimEnd('\n');
    }

    private static void Edit(StringBuilder typed, ConsoleKeyInfo key)
    {
        switch (key)
        {
            case { Key: ConsoleKey.Enter }:
                typed.Append('\n');
                break;
            case { Key: ConsoleKey.Backspace } when typed.Length > 0:
                typed.Length -= typed.Length > 1 && char.IsLowSurrogate(typed[^1]) ? 2 : 1;
                break;
            case { Key: ConsoleKey.U, Modifiers: ConsoleModifiers.Control }:
                typed.Clear();
                break;
            case { Key: ConsoleKey.D, Modifiers: ConsoleModifiers.Control }:
                throw new OperationCanceledException();
            case { KeyChar: var letter } when letter == '\t' || !char.IsControl(letter):
                typed.Append(letter);
                break;
        }
    }
}
