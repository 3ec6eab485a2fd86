using Sampan.Io;
using Sampan.Storage.Recovery;

namespace Sampan.Server.Options;

/// <summary>The settings that identify a member of a new cluster.</summary>
internal sealed record InitialMember
{
    private InitialMember(string dataPath, string token, IReadOnlyList<ClusterMember> members, ClusterMember self)
    {
        DataPath = dataPath;
        Token = token;
        Members = members;
        Self = self;
    }

    /// <summary>The data directory.</summary>
    public string DataPath { get; }

    /// <summary>The initial members.</summary>
    public IReadOnlyList<ClusterMember> Members { get; private init; }

    /// <summary>This member.</summary>
    public ClusterMember Self { get; private init; }

    private string Token { get; }

    /// <summary>
    /// Reads the settings. Throws <see cref="SettingException"/> for a wrong one. All others are ignored.
    /// </summary>
    public static InitialMember From(Settings settings)
    {
        var name = ServerOptions.NameOf(settings);
        var members = ServerOptions.MembersOf(settings, new SettingReader(settings), name);
        return new InitialMember(
            ServerOptions.DataPathOf(settings, name),
            settings["initial-cluster-token"],
            members,
            members.Single(member => string.Equals(member.Name, name, StringComparison.Ordinal)));
    }

    /// <summary>
    /// Returns the member of the cluster that was restored from this origin. The IDs differ from those of a cluster
    /// with the same URLs and token that was not.
    /// </summary>
    public InitialMember WithOrigin(string origin)
    {
        var members = Members.Select(member => Of(member, Token, origin)).ToArray();
        return this with { Members = members, Self = Of(Self, Token, origin) };
    }

    /// <summary>
    /// Returns the options to start with: if the data directory was restored, the members have other IDs.
    /// </summary>
    public static ServerOptions Fit(ServerOptions options, string token, IFileSystem files) =>
        FirstState.OriginIn(files, options.DataPath) is { } origin
            ? options with
            {
                Members = [.. options.Members.Select(member => Of(member, token, origin))],
                Self = Of(options.Self, token, origin),
            }
            : options;

    private static ClusterMember Of(ClusterMember member, string token, string origin) =>
        ClusterMember.Of(member.Name, member.PeerUrl, $"{token}\n{origin}");
}
