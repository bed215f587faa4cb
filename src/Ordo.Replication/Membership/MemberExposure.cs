namespace Ordo.Replication;

/// <summary>What a member lacks in order to serve other machines safely. The values are sent to peers.</summary>
public enum MemberExposure
{
    /// <summary>No other machine can reach the member, it is secured, or its operator has accepted the risk.</summary>
    None = 0,

    /// <summary>The member has TLS but no admin token, so it is safe only in a cluster that has users.</summary>
    NeedsUsers = 1,

    /// <summary>The member lacks mutual TLS.</summary>
    NeedsTls = 2,

    /// <summary>The member reaches a remote etcd without TLS.</summary>
    NeedsEtcdTls = 3,
}

/// <summary>Decides whether a member may become part of a cluster, which it would open to other machines.</summary>
public static class ExposureRule
{
    /// <summary>Returns why a member must not create or join a cluster, or null if it may.</summary>
    /// <param name="member">The number of the member.</param>
    /// <param name="exposure">What that member lacks.</param>
    /// <param name="hasUsers">Whether the cluster has users without the member's admin token.</param>
    public static string? FindRefusal(int member, MemberExposure exposure, bool hasUsers)
    {
        if (exposure == MemberExposure.None || (exposure == MemberExposure.NeedsUsers && hasUsers))
        {
            return null;
        }

        if (exposure == MemberExposure.NeedsEtcdTls)
        {
            return $"Member {member} is not secured, because it would reach a remote etcd without TLS. Anyone on that "
                + "network could read all data and add an admin. Enable TLS in etcd, and write https:// before each "
                + "address in etcd:servers. To accept the risk instead, set etcd:insecure to true.";
        }

        var lacking = exposure == MemberExposure.NeedsTls ? "TLS" : "users";
        return $"Member {member} is not secured, because it would serve other machines without {lacking}. Anyone who "
            + "can reach its ports could change all data. To secure it, set tls:certificate, tls:key, tls:ca and "
            + "access:adminToken. To accept the risk instead, pass --insecure, or set ORDO_INSECURE to true "
            + "(Ordo:insecure for an embedded member).";
    }
}
