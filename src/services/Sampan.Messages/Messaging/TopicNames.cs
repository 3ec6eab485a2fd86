namespace Sampan.Messaging;

/// <summary>The rule for the names of topics and consumer groups.</summary>
internal static class TopicNames
{
    /// <summary>The topic in which the cluster holds messages back.</summary>
    public const string Delayed = "sampan.delayed";

    private const int LengthMax = 249;

    /// <summary>Returns the name, or throws an <see cref="ArgumentException"/> if Kafka does not allow it.</summary>
    public static string Check(string name, string parameter)
    {
        ArgumentNullException.ThrowIfNull(name, parameter);
        return name.Length is > 0 and <= LengthMax && name is not ("." or "..")
            && name.All(character => char.IsAsciiLetterOrDigit(character) || character is '.' or '_' or '-')
            ? name
            : throw new ArgumentException(
                $"The {parameter} is \"{PlainText.Name(name)}\"; it must have 1 to {LengthMax} letters, digits, dots, "
                + "hyphens and underscores.",
                parameter);
    }
}
