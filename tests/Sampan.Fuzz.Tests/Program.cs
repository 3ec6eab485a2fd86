using SharpFuzz;

namespace Sampan.Fuzz.Tests;

/// <summary>The tests as a program, for eng/faults/fuzz.</summary>
internal static class Program
{
    /// <summary>
    /// <c>list</c> prints the targets, <c>seeds TARGET DIR</c> writes valid inputs, <c>instrument LIBRARY...</c> makes
    /// libraries count their branches, and <c>loop TARGET</c> runs the inputs of afl-fuzz. <c>try TARGET FILE</c>
    /// prints how an input violates the contract, with the exit code 1 if it does.
    /// </summary>
    public static int Main(string[] arguments)
    {
        if (arguments is ["loop", var name])
        {
            // Instrumented code must not run before Fuzzer.Run, which also ignores the coverage of its first input.
            FuzzTarget? ready = null;
            Fuzzer.Run(input => (ready ??= WarmUp(name)).Try(ReadAll(input)));
            return 0;
        }

        var target = arguments.Length > 1 ? FuzzTargets.Find(arguments[1]) : null;
        switch (arguments)
        {
            case ["list"]:
                Console.WriteLine(string.Join('\n', FuzzTargets.All.Select(known => known.Name)));
                return 0;
            case ["seeds", _, var folder] when target is not null:
                foreach (var (i, seed) in target.Seeds().Index())
                {
                    File.WriteAllBytes(Path.Combine(folder, $"seed{i}"), seed);
                }

                return 0;
            case ["instrument", .. var libraries]:
                foreach (var library in libraries)
                {
                    Fuzzer.Instrument(library, _ => true, Options.Value);
                }

                return 0;
            case ["try", _, var file] when target is not null:
                return Try(target, File.ReadAllBytes(file));
            default:
                Console.Error.WriteLine(
                    "list | seeds TARGET DIR | instrument LIBRARY... | loop TARGET | try TARGET FILE");
                return 2;
        }
    }

    // Executes one-time initialization. Otherwise, the input that causes it would seem to reach new code.
    private static FuzzTarget WarmUp(string name)
    {
        var target = FuzzTargets.Find(name) ?? throw new ArgumentException($"There is no target {name}.", nameof(name));
        foreach (var seed in target.Seeds())
        {
            target.Try(seed);
        }

        return target;
    }

    private static byte[] ReadAll(Stream input)
    {
        using var bytes = new MemoryStream();
        input.CopyTo(bytes);
        return bytes.ToArray();
    }

    private static int Try(FuzzTarget target, byte[] bytes)
    {
        try
        {
            target.Try(bytes);
            return 0;
        }
        catch (Exception exception)
        {
            Console.WriteLine(exception);
            return 1;
        }
    }
}
