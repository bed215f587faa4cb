namespace Ordo.Server.Runtime;

/// <summary>The feature of an inbound connection that limits it until its handshake is accepted.</summary>
internal interface IPeerAdmissionFeature
{
    /// <summary>Exempts the connection from eviction and pacing. The caller must keep only one per member.</summary>
    void AssignToMember();
}
