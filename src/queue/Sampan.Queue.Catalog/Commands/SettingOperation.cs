namespace Sampan.Queue.Catalog.Commands;

/// <summary>How a setting changes. The values are stored, and are those of Kafka's IncrementalAlterConfigs.</summary>
internal enum SettingOperation
{
    /// <summary>The setting gets the value.</summary>
    Set = 0,

    /// <summary>The setting gets its default again.</summary>
    Delete = 1,

    /// <summary>The words of the value are added to a list.</summary>
    Append = 2,

    /// <summary>The words of the value are removed from a list.</summary>
    Subtract = 3,
}
