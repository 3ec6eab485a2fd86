using Sampan.Lives.Tests.Machines;
using Sampan.Server.Endpoints;

namespace Sampan.Lives.Tests.Members;

/// <summary>Moves a cluster to a second site, as planned or after the loss of the first one.</summary>
internal sealed class Sites(World world, Administrator admin)
{
    private Cluster Cluster => admin.Cluster;

    public void SwitchSites()
    {
        var old = world.Shuffle(Cluster.Members);
        admin.Promote(AddLearner());
        admin.Add(Cluster.CreateNode());
        admin.Add(Cluster.CreateNode());
        Array.ForEach(old, admin.Remove);
    }

    /// <summary>The learner lags when the site with all voters is lost.</summary>
    public void LoseSite()
    {
        var learner = AddLearner();
        world.CutOff([learner.Computer]);
        world.Pass(world.UpTo(5));
        Cluster.Members.ForEach(member => member.Kill());
        world.Heal();
        admin.Recover(learner);
    }

    private Node AddLearner()
    {
        var learner = admin.Add(Cluster.CreateNode(), isLearner: true);
        world.Repeat("let the learner catch up", () => learner.Call(async member =>
        {
            var missing = await new ClusterEndpoints(member.Core.Cluster, learner.Id).CheckLearnerAsync(default);
            RefusedException.Unless(missing.Length == 0, missing);
        }));
        return learner;
    }
}
