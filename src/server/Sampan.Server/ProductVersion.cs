using System.Reflection;

namespace Sampan.Server;

/// <summary>The version of Sampan. The version of etcd whose API it implements is another one.</summary>
internal static class ProductVersion
{
    /// <summary>The version as text, such as 0.1.0 or 0.3.0-rc.1, without the commit.</summary>
    public static string Text { get; } = typeof(ProductVersion).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "unknown";
}
