using Sampan.Model;

namespace Sampan.Members;

/// <summary>A group in the answer of a store to <see cref="Health.Question.Groups"/>.</summary>
internal readonly record struct ListedGroup(ulong Store, GroupId Group, GroupCondition Condition);
