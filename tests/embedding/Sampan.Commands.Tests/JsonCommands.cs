using System.Text.Json;
using System.Text.Json.Serialization;

namespace Sampan.Commands.Tests;

/// <summary>The commands of <see cref="GeneratedJsonTests"/>.</summary>
internal static partial class JsonCommands
{
    internal enum Color
    {
        Red,
        Green,
        [JsonStringEnumMemberName("bl<u>e")]
        Blue,
    }

    [JsonConverter(typeof(ShadeConverter))]
    internal enum Shade
    {
        Dark,
    }

    internal interface INoChange : ICommand<Nothing, int>
    {
        int ICommand<Nothing, int>.Apply(Nothing state, CommandContext context) => 0;
    }

    internal sealed class Nothing;

    internal sealed record Numbers(
        byte Tiny, int Usual, long Large, ulong Natural, long? Maybe, float Share, double Ratio, decimal Price)
        : INoChange;

    internal sealed record Values(
        string? Text, bool Flag, char Letter, Guid Id, byte[]? Bytes, Color Color, Color? Other) : INoChange;

    internal sealed record Times(DateTime Time, DateTimeOffset Moment, TimeSpan Span, DateOnly Day, TimeOnly Clock)
        : INoChange;

    internal sealed record Mixed(int @class, [property: JsonPropertyName("<tëxt>")] string? Text = "initial")
        : INoChange
    {
        public int Count { get; set; } = 5;

        public required long Größe { get; init; }

        public int Twice => 2 * Count;

        [JsonIgnore]
        public int Cache { get; set; }
    }

    internal sealed record Empty : INoChange;

    internal sealed record Checked(int Number) : INoChange
    {
        public int Number { get; } = Number is >= 0 and < 200 ? Number : throw new JsonException("Out of range.");
    }

    internal sealed record Unbound(int Number) : INoChange
    {
        public int Number { get; } = Number == 1 ? throw new MissingMethodException() : Number;
    }

    internal sealed record Converted([property: JsonConverter(typeof(JsonNumberEnumConverter<Color>))] Color Color)
        : INoChange;

    internal sealed record OwnEnum(Shade? Shade) : INoChange;

    internal sealed record Quoted([property: JsonNumberHandling(JsonNumberHandling.WriteAsString
        | JsonNumberHandling.AllowReadingFromString)] int Number) : INoChange;

    [JsonNumberHandling(JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString)]
    internal sealed record QuotedType(int Number) : INoChange;

    internal sealed record Omitted(
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Number) : INoChange;

    internal sealed record Ordered([property: JsonPropertyOrder(1)] int First, int Second) : INoChange;

    internal sealed record Called(int Number) : INoChange, IJsonOnDeserialized
    {
        public void OnDeserialized() => Assert.Equal(1, Number);
    }

    internal record Parent : INoChange
    {
        public int Inherited { get; init; }
    }

    internal sealed record Derived(int First, int Second) : Parent;

    internal sealed class WithField : INoChange
    {
        public int Number;
    }

    internal sealed class WithSetter : INoChange
    {
        public int Number { get; set => field = Math.Abs(value); }
    }

    internal sealed record WithList(List<int> Numbers) : INoChange;

    internal sealed record Generic<TValue>(TValue Value) : INoChange;

    internal readonly record struct Structure(int Number) : INoChange;

    [JsonSerializable(typeof(Nothing))]
    [JsonSerializable(typeof(Numbers))]
    [JsonSerializable(typeof(Values))]
    [JsonSerializable(typeof(Times))]
    [JsonSerializable(typeof(Mixed))]
    [JsonSerializable(typeof(Empty))]
    [JsonSerializable(typeof(Checked))]
    internal sealed partial class JsonCommandTypes : JsonSerializerContext;

    internal sealed class ShadeConverter : JsonConverter<Shade>
    {
        public override Shade Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Shade.Dark;

        public override void Write(Utf8JsonWriter writer, Shade value, JsonSerializerOptions options) =>
            writer.WriteStringValue("dark");
    }
}
