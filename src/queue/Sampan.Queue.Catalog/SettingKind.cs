namespace Sampan.Queue.Catalog;

/// <summary>The type of a setting. The values are those of Kafka's DescribeConfigs.</summary>
internal enum SettingKind
{
    /// <summary>No setting has this type.</summary>
    Unknown = 0,

    /// <summary>True or false.</summary>
    Boolean = 1,

    /// <summary>One of several words.</summary>
    Word = 2,

    /// <summary>A whole number of 32 bits.</summary>
    Number = 3,

    /// <summary>A whole number of 64 bits.</summary>
    LongNumber = 5,

    /// <summary>A number from 0 to 1.</summary>
    Fraction = 6,

    /// <summary>Words that are separated by commas.</summary>
    List = 7,
}
