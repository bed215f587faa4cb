namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>The registry's description of the ring, and of the one change that may be in progress.</summary>
/// <param name="RegistryId">A random number that changes only if the registry loses its directory.</param>
/// <param name="Version">Increases with every view.</param>
/// <param name="Ring">The ring by which the keys are stored.</param>
/// <param name="Next">The ring to which the keys are being copied, or null if the ring is stable.</param>
/// <param name="Failed">The members of <paramref name="Ring"/> that the change removes without their help.</param>
internal sealed record View(long RegistryId, long Version, Ring Ring, Ring? Next, IReadOnlyList<Member> Failed)
{
    public bool IsStable => Next is null;

    public static View CreateEmpty(long registryId, int bits) =>
        new(registryId, Version: 1, new Ring(new IdSpace(bits), Members: []), Next: null, Failed: []);

    /// <summary>Returns the members of both rings.</summary>
    public IEnumerable<Member> GetMembers() => Ring.Members.Union(Next?.Members ?? []);

    /// <summary>Returns the members that must be ready before the change is committed.</summary>
    public IEnumerable<Member> GetParticipants() => GetMembers().Except(Failed);

    public Member? GetJoiningMember() => GetMembers().Except(Ring.Members).SingleOrDefault();

    /// <summary>Returns the node that hands over the keys with an ID, or null if all replicas have failed.</summary>
    public Member? GetSource(int id) => Ring.GetReplicas(id).FirstOrDefault(replica => !Failed.Contains(replica));
}
