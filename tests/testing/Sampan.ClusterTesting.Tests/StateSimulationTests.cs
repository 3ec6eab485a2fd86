using System.Globalization;
using Sampan.Base;
using Sampan.Simulation;

namespace Sampan.ClusterTesting.Tests;

/// <summary>
/// Purpose: a correct state passes all faults, and each usual mistake is found with a message that names the command,
/// the difference and the seed.
/// </summary>
public sealed class StateSimulationTests
{
    private static readonly string[] _items = ["apple", "pear", "plum", "fig", "lime", "kiwi"];

    [Fact]
    [Trait("Level", "Slow")]
    public void A_state_with_unordered_collections_is_correct() =>
        StateSimulation.Run(Shop.Commands, DrawCorrect, _ => new Shop.Count(), seeds: 20);

    [Fact]
    public void A_result_that_depends_on_the_order_of_a_dictionary_is_found()
    {
        var message = MessageOf(prng => prng.Chance(1, 4) ? new Shop.First() : DrawCorrect(prng));
        Assert.Contains("The command \"first\"", message);
        Assert.Contains("not deterministic: its result", message);
        Assert.Contains("order of a Dictionary", message);
    }

    [Fact]
    public void An_answer_that_depends_on_the_order_of_a_dictionary_is_found() => Assert.StartsWith(
        "The query \"names\" {} is not deterministic", MessageOf(DrawCorrect, _ => new Shop.Names()));

    [Fact]
    public void A_clock_in_the_state_is_found_with_its_place() => Assert.StartsWith(
        "The command \"stamp\" {} is not deterministic: after it, Note is ",
        MessageOf(prng => prng.Chance(1, 4) ? new Shop.Stamp() : DrawCorrect(prng)));

    [Fact]
    public void Randomness_is_found() =>
        Assert.StartsWith("The command \"draw\" {} is not deterministic", MessageOf(_ => new Shop.Draw()));

    [Fact]
    public void A_command_that_throws_is_named_with_its_input() => Assert.StartsWith(
        "The command \"divide\" {\"By\":0} throws DivideByZeroException",
        MessageOf(prng => new Shop.Divide(prng.NextBelow(5))));

    [Fact]
    public void A_query_that_changes_the_state_is_named() => Assert.StartsWith(
        "The query \"reset\" {} changes the state", MessageOf(DrawCorrect, _ => new Shop.Reset()));

    [Fact]
    public void A_failure_can_be_repeated()
    {
        var failure = Assert.Throws<SimulationFailedException>(
            () => StateSimulation.Run(Shop.Commands, _ => new Shop.Draw(), firstSeed: 17));
        const string advice = "call StateSimulation.Run with firstSeed: ";
        var rest = failure.Message[(failure.Message.IndexOf(advice, StringComparison.Ordinal) + advice.Length)..];
        var seed = ulong.Parse(rest.Split(' ')[0], CultureInfo.InvariantCulture);
        Assert.True(seed >= 17);

        var again = Assert.Throws<SimulationFailedException>(
            () => StateSimulation.Run(Shop.Commands, _ => new Shop.Draw(), firstSeed: seed, seeds: 1));
        Assert.EndsWith($"{advice}{seed} and seeds: 1.", again.Message);
        Assert.NotEmpty(again.LastEvents);
    }

    [Fact]
    public void A_command_without_a_name_is_refused() => Assert.Contains(
        "Add .Command<",
        Assert.Throws<InvalidOperationException>(
            () => StateSimulation.Run(new CommandSet<Shop>(), DrawCorrect)).Message);

    private static IStateCommand<Shop> DrawCorrect(Prng prng)
    {
        var item = _items[prng.NextBelow(_items.Length)];
        return prng.Chance(1, 3) ? new Shop.Sell(item) : new Shop.Buy(item, prng.NextBelow(20));
    }

    private static string MessageOf(
        Func<Prng, IStateCommand<Shop>> draw, Func<Prng, IStateQuery<Shop>>? query = null) =>
        Assert.Throws<SimulationFailedException>(() => StateSimulation.Run(Shop.Commands, draw, query)).Message;
}
