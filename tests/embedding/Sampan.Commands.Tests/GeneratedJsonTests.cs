using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Sampan.Base;
using Sampan.Json;
using Sampan.Sessions;
using static Sampan.Commands.Tests.JsonCommands;

namespace Sampan.Commands.Tests;

/// <summary>
/// Purpose: generated code writes the serializer's bytes for every value, and reads the serializer's object from every
/// input. A type whose attributes or resolver could make a difference does not use it.
/// </summary>
public sealed class GeneratedJsonTests
{
    private static readonly string[] _tokens =
    [
        "null", "true", "0", "-0", "01", "1.0", "1e2", "-1", "256", "1e999", "99999999999999999999", "\"\"", "\"1\"",
        "\"NaN\"", "\"red\"", "\"\\ud800\"", "\"\\u0041\"", "[]", "{}", " ", ",", "}", "\"", "\\", "/**/", "\uFEFF",
        "\"Text\":\"again\",", "\"Other\":1,", "+1", "-", "1 ", "2147483648", "truer", "\"\t\"",
    ];

    private static readonly string[] _letters =
    [
        "a", "Z", "0", " ", "\"", "\\", "/", "<", "&", "'", "+", "`", "\n", "\0", "\u007f", "é", "\u2028", "語", "😀",
        "\ud800", "\udc00",
    ];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Generated_code_and_the_serializer_agree(bool hasContext)
    {
        var random = new Prng(seed: hasContext ? 1UL : 2UL);
        var commands = NewSet(hasContext).Command<Numbers>("a").Command<Values>("b").Command<Mixed>("c")
            .Command<Empty>("d").Command<Checked>("e").Command<Times>("f");
        for (var i = 0; i < 500; i++)
        {
            Compare(commands, NextNumbers(random), random);
            Compare(commands, NextValues(random), random);
            Compare(commands, NextTimes(random), random);
            Compare(commands, new Empty(), random);
            Compare(commands, new Checked(random.NextBelow(200)), random);
            Compare(
                commands,
                new Mixed((int)Next(random), NextText(random)) { Count = (int)Next(random), Größe = Next(random) },
                random);
        }
    }

    [Fact]
    public void Private_types_and_base_classes_have_generated_code()
    {
        var commands = new CommandSet<Nothing>().Command<Hidden>("hidden").Command<Parent>("parent");
        Compare(commands, new Parent { Inherited = 1 }, new Prng(3));
        Compare(commands, Hidden.Of(1, "two"), new Prng(3));
    }

    [Fact]
    public void Types_that_could_differ_use_the_serializer()
    {
        Check(new Converted(Color.Red));
        Check(new OwnEnum(Shade.Dark));
        Check(new Quoted(1));
        Check(new QuotedType(1));
        Check(new Omitted(0));
        Check(new Ordered(1, 2));
        Check(new Called(1));
        Check(new Derived(1, 2));
        Check(new WithField { Number = 1 });
        Check(new WithSetter { Number = 1 });
        Check(new WithList([1]));
        Check(new Generic<int>(1));
        Check(new Structure(1));
        Check(new OfFile(1));

        static void Check<TCommand>(TCommand command)
            where TCommand : IStateCommand<Nothing>
        {
            var commands = new CommandSet<Nothing>().Command<TCommand>("one");
            var type = commands.Find(typeof(TCommand), "Command");
            Assert.True(type.Generated is null, $"{typeof(TCommand)} has generated code.");
            Assert.Equal(JsonOf(command, type.Json), Encoding.UTF8.GetString(Encode(commands, command)));
        }
    }

    [Fact]
    public void A_resolver_of_the_application_keeps_its_accessors()
    {
        var resolver = JsonCommandTypes.Default.WithAddedModifier(type =>
        {
            if (type.Type == typeof(Checked))
            {
                type.Properties[0].Get = _ => 7;
            }
        });
        var commands = new CommandSet<Nothing>(resolver).Command<Checked>("checked");
        Assert.Equal("""{"Number":7}"""u8.ToArray(), Encode(commands, new Checked(1)));
    }

    [Fact]
    public void Code_that_the_runtime_cannot_bind_is_not_tried_again()
    {
        var type = new CommandSet<Nothing>().Command<Unbound>("unbound").Find(typeof(Unbound), "Command");
        Assert.NotNull(type.Generated);
        Assert.Throws<MissingMethodException>(() => type.Read("""{"Number":1}"""u8));
        Assert.Null(type.Generated);
    }

    [Fact]
    public void A_number_without_a_token_is_left_to_the_serializer()
    {
        var commands = new CommandSet<Nothing>().Command<Numbers>("numbers");
        var command = NextNumbers(new Prng(4)) with { Ratio = double.NaN };
        Assert.Equal(command, commands.Find(typeof(Numbers), "Command").Read(Encode(commands, command)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Results_are_those_of_the_serializer(bool hasContext)
    {
        var (commands, random) = (NewSet(hasContext), new Prng(5));
        var writer = new ResultWriter(commands.Results);
        for (var i = 0; i < 300; i++)
        {
            Check((int)Next(random));
            Check(Next(random));
            Check(random.Chance(1, 2));
            Check(NextText(random));
            Check<long?>(random.Chance(1, 2) ? null : Next(random));
        }

        void Check<TResult>(TResult result)
        {
            var type = commands.Json.GetTypeInfo<TResult>();
            var json = JsonSerializer.SerializeToUtf8Bytes(result, type);
            writer.Write(result);
            Assert.Equal(ResultWriter.Encode(ResultKind.Value, json), writer.Written);
            foreach (var input in (byte[][])[json, Damage(json, random), NextToken(random)])
            {
                var encoded = ResultWriter.Encode(ResultKind.Value, input);
                Assert.Equal(
                    OutcomeOf(() => JsonSerializer.Deserialize(input, type), type),
                    OutcomeOf(() => ResultReader.Decode<TResult>(encoded, commands.Requests), type));
            }
        }
    }

    private static CommandSet<Nothing> NewSet(bool hasContext) => hasContext ? new(JsonCommandTypes.Default) : new();

    private static byte[] Encode(CommandSet<Nothing> commands, IStateCommand<Nothing> command) =>
        RequestFormat.JsonOf(commands.Encode(command, refusesLoss: true)).ToArray();

    private static string JsonOf<TValue>(TValue value, JsonTypeInfo type) => JsonSerializer.Serialize(value, type);

    private static void Compare(CommandSet<Nothing> commands, IStateCommand<Nothing> command, Prng random)
    {
        var type = commands.Find(command.GetType(), "Command");
        var json = JsonSerializer.SerializeToUtf8Bytes(command, type.Json);
        Assert.True(type.Generated is not null, $"{command.GetType()} has no generated code.");
        Assert.Equal(json, type.Generated.TryWrite(header: [], command));
        Assert.Equal(json, Encode(commands, command));
        Assert.NotNull(type.Generated.TryRead(json));
        foreach (var input in (byte[][])[json, Damage(json, random), ReplaceValue(json, random)])
        {
            Assert.Equal(
                OutcomeOf(() => JsonSerializer.Deserialize(input, type.Json), type.Json),
                OutcomeOf(() => type.Read(input), type.Json));
        }
    }

    private static string OutcomeOf(Func<object?> read, JsonTypeInfo type)
    {
        object? value = null;
        return UserCode.Try(() => value = read()) is { } failure
            ? $"{failure.GetType()}: {failure.Message}"
            : $"{value} {JsonOf(value, type)}";
    }

    private static byte[] Damage(byte[] json, Prng random)
    {
        var start = random.NextBelow(json.Length + 1);
        var end = Math.Min(json.Length, start + random.NextBelow(3));
        return random.NextBelow(4) switch
        {
            0 => json[..start],
            1 => [.. json[..start], (byte)random.Next(), .. json[end..]],
            2 => [.. json, .. NextToken(random)],
            _ => [.. json[..start], .. NextToken(random), .. json[end..]],
        };
    }

    private static byte[] ReplaceValue(byte[] json, Prng random)
    {
        var values = new List<(int Start, int End)> { (0, json.Length) };
        for (var reader = new Utf8JsonReader(json); reader.Read();)
        {
            if (reader.TokenType == JsonTokenType.PropertyName && reader.Read())
            {
                values.Add(((int)reader.TokenStartIndex, (int)reader.BytesConsumed));
            }
        }

        var (start, end) = values[random.NextBelow(values.Count)];
        return [.. json[..start], .. NextToken(random), .. json[end..]];
    }

    private static byte[] NextToken(Prng random) => Encoding.UTF8.GetBytes(_tokens[random.NextBelow(_tokens.Length)]);

    private static long Next(Prng random) => random.NextBelow(8) switch
    {
        0 => long.MinValue,
        1 => long.MaxValue,
        _ => (long)random.Next() >> random.NextBelow(64),
    };

    private static string? NextText(Prng random) => random.Chance(1, 8)
        ? null
        : string.Concat(Enumerable.Range(0, random.NextBelow(random.Chance(1, 8) ? 300 : 6))
            .Select(_ => _letters[random.NextBelow(_letters.Length)]));

    private static Numbers NextNumbers(Prng random) => new(
        (byte)Next(random),
        (int)Next(random),
        Next(random),
        (ulong)Next(random),
        random.Chance(1, 3) ? null : Next(random),
        Next(random) / 7f,
        BitConverter.Int64BitsToDouble(Next(random)) is var ratio && double.IsFinite(ratio) ? ratio : -0.0,
        new decimal((int)Next(random), (int)Next(random), 0, random.Chance(1, 2), (byte)random.NextBelow(29)));

    private static Values NextValues(Prng random)
    {
        var bytes = new byte[16];
        random.Fill(bytes);
        return new Values(
            NextText(random),
            random.Chance(1, 2),
            (NextText(random) + "x")[0],
            new Guid(bytes),
            random.Chance(1, 3) ? null : bytes[..random.NextBelow(16)],
            (Color)random.NextBelow(5),
            random.Chance(1, 3) ? null : (Color)random.NextBelow(5));
    }

    private static Times NextTimes(Prng random)
    {
        var time = DateTime.UnixEpoch.AddTicks(Next(random) % (TimeSpan.TicksPerDay * 100_000));
        return new Times(
            DateTime.SpecifyKind(time, (DateTimeKind)random.NextBelow(3)),
            new DateTimeOffset(time).ToOffset(TimeSpan.FromMinutes(random.NextBetween(-600, 600))),
            new TimeSpan(Next(random)),
            DateOnly.FromDateTime(time),
            TimeOnly.FromDateTime(time));
    }

    private sealed class Hidden : INoChange
    {
        public int Number { get; private set; }

        public required string Text { get; init; }

        public static Hidden Of(int number, string text) => new() { Number = number, Text = text };
    }
}

file sealed record OfFile(int Number) : INoChange;
