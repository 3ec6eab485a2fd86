namespace Sampan.Connections;

/// <summary>Marks a request that has failed at one instance while another instance of its service works.</summary>
internal static class InstanceFault
{
    private static readonly HttpRequestOptionsKey<bool> _key = new("Sampan.InstanceFault");

    /// <summary>Sets or removes the mark after a failed attempt.</summary>
    public static void Mark(HttpRequestMessage request, bool othersWork) => request.Options.Set(_key, othersWork);

    /// <summary>Whether the last failure of a request says nothing about the service as a whole.</summary>
    public static bool Explains(HttpRequestMessage? request) =>
        request is not null && request.Options.TryGetValue(_key, out var isMarked) && isMarked;
}
