using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Sampan.Json;

/// <summary>Writes and reads the JSON of a command with its generated code. Any thread.</summary>
/// <remarks>
/// It calls the serializer's converters, so the values have the same bytes. It reports no failure: it leaves each value
/// and each JSON that is unusual to the serializer, which then gives its own result or exception.
/// </remarks>
internal sealed class GeneratedCodec(GeneratedJsonAttribute code, PlainMember[] members, JsonSerializerOptions options)
{
    // It has at most one buffer for each thread that has written at the same time.
    private readonly ConcurrentQueue<JsonBuffer> _buffers = new();

    /// <summary>
    /// Whether the runtime could not bind the code, for example after a tool has renamed a member. An exception for
    /// each command would cost far more than the serializer. Other threads may see this late.
    /// </summary>
    public bool IsUnbound { get; private set; }

    /// <summary>Returns the codec of a type; null if it has no generated code, or needs the serializer.</summary>
    public static GeneratedCodec? Find(JsonTypeInfo type)
    {
        // Reflection throws if the assembly has an attribute whose library is not deployed.
        GeneratedJsonAttribute? code = null;
        UserCode.Try(() => code = type.Type.Assembly.GetCustomAttributes<GeneratedJsonAttribute>()
            .FirstOrDefault(one => string.Equals(one.TypeName, type.Type.FullName, StringComparison.Ordinal)));
        return code is not null && GeneratedRules.FindMembers(type, code) is { } members
            ? new GeneratedCodec(code, members, type.Options)
            : null;
    }

    /// <summary>Returns a header and the JSON of a command; null if the serializer must write it.</summary>
    public byte[]? TryWrite<TCommand>(ReadOnlySpan<byte> header, TCommand command)
        where TCommand : class
    {
        var buffer = _buffers.TryDequeue(out var kept) ? kept : new JsonBuffer();
        var json = buffer.Begin();
        try
        {
            var writer = new MemberWriter(json, members, options);
            json.WriteStartObject();
            code.Write(command, ref writer);
            json.WriteEndObject();
        }
        catch (Exception failure) when (UserCode.MayThrow(failure))
        {
            Note(failure);
            return null;
        }

        var bytes = buffer.End(header);
        _buffers.Enqueue(buffer);
        return bytes;
    }

    /// <summary>Returns the command; null if the serializer must read it.</summary>
    public object? TryRead(ReadOnlySpan<byte> json)
    {
        try
        {
            var reader = new MemberReader(json, members, options);
            return code.Read(ref reader);
        }
        catch (Exception failure) when (UserCode.MayThrow(failure))
        {
            Note(failure);
            return null;
        }
    }

    private void Note(Exception failure)
    {
        if (failure is TypeLoadException or MissingMemberException or BadImageFormatException)
        {
            IsUnbound = true;
        }
    }
}
