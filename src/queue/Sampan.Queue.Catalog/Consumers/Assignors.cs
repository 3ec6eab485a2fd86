namespace Sampan.Queue.Catalog.Consumers;

/// <summary>Decides which member is to get which partitions.</summary>
internal static class Assignors
{
    /// <summary>Gives the members equal numbers of partitions, and moves as few as it can.</summary>
    public const string Uniform = "uniform";

    /// <summary>Gives a member the same partitions of all topics that have the same size and subscribers.</summary>
    public const string Ranges = "range";

    /// <summary>Returns the assignor that most members prefer.</summary>
    public static string Choose(List<AssignedMember> members) =>
        members.Sum(member => member.Share.Assignor switch { Ranges => 1, Uniform => -1, _ => 0 }) > 0
            ? Ranges
            : Uniform;

    /// <summary>Replaces the target of each member.</summary>
    public static void Assign(List<AssignedMember> members, CatalogView view)
    {
        var topics = members.Index()
            .SelectMany(member => member.Item.Share.ListTopics().Select(view.FindTopic).OfType<Topic>()
                .Select(topic => (Topic: topic, Member: member.Index)))
            .GroupBy(pair => pair.Topic.Id)
            .Select(same => new Plan(same.First().Topic, [.. same.Select(pair => new Portion(pair.Member, []))]))
            .OrderBy(plan => plan.Portions.Length)
            .ToList();
        if (Choose(members) is Ranges)
        {
            topics.ForEach(AssignRanges);
        }
        else
        {
            Balance(topics, KeepAndFill(topics, members));
        }

        members.ForEach(member => member.Target = []);
        foreach (var (topic, portions) in topics)
        {
            foreach (var (member, numbers) in portions)
            {
                members[member].Target.AddRange(
                    numbers.Select(one => new AssignedPartition(topic.Name, topic.Id, one)));
            }
        }
    }

    private static void AssignRanges(Plan plan)
    {
        var (size, larger) = Math.DivRem(plan.Topic.Partitions, plan.Portions.Length);
        foreach (var (i, portion) in plan.Portions.Index())
        {
            portion.Numbers.AddRange(Enumerable.Range((i * size) + Math.Min(i, larger), i < larger ? size + 1 : size));
        }
    }

    // Returns the number of partitions of each member.
    private static int[] KeepAndFill(List<Plan> topics, List<AssignedMember> members)
    {
        var before = members.ConvertAll(member => member.Target.ToLookup(one => one.TopicId, one => one.Number));
        var (loads, kept) = (new int[members.Count], new HashSet<(long, int)>());
        foreach (var (topic, portions) in topics)
        {
            foreach (var (member, numbers) in portions)
            {
                numbers.AddRange(
                    before[member][topic.Id].Where(one => one < topic.Partitions && kept.Add((topic.Id, one))));
                loads[member] += numbers.Count;
            }
        }

        foreach (var (topic, portions) in topics)
        {
            foreach (var number in Enumerable.Range(0, topic.Partitions).Where(one => !kept.Contains((topic.Id, one))))
            {
                var least = portions.MinBy(portion => loads[portion.Member]);
                least.Numbers.Add(number);
                loads[least.Member]++;
            }
        }

        return loads;
    }

    // Members above the average give first, so that no member gives a partition and then needs another one. The topics
    // alternate, so that a new member gets a part of each. Each move lowers the sum of the squared loads, so this ends.
    private static void Balance(List<Plan> topics, int[] loads)
    {
        var average = loads.Sum() / Math.Max(1, loads.Length);
        foreach (var keptMin in (int[])[average + 1, average, 0])
        {
            while (topics.FindAll(plan => MaybeMove(plan, loads, keptMin)) is { Count: > 0 } uneven)
            {
                while (uneven.Count > 0)
                {
                    uneven = uneven.FindAll(plan => MaybeMove(plan, loads, keptMin));
                }
            }
        }
    }

    private static bool MaybeMove(Plan plan, int[] loads, int keptMin)
    {
        var from = plan.Portions.Where(portion => portion.Numbers.Count > 0).MaxBy(portion => loads[portion.Member]);
        var to = plan.Portions.MinBy(portion => loads[portion.Member]);
        if (loads[from.Member] <= Math.Max(keptMin, loads[to.Member] + 1))
        {
            return false;
        }

        to.Numbers.Add(from.Numbers[^1]);
        from.Numbers.RemoveAt(from.Numbers.Count - 1);
        loads[from.Member]--;
        loads[to.Member]++;
        return true;
    }

    // A topic, with a portion for each of its subscribers.
    private readonly record struct Plan(Topic Topic, Portion[] Portions);

    private readonly record struct Portion(int Member, List<int> Numbers);
}
