using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.PrimarySequencer.Core;

internal enum Role
{
    /// <summary>
    /// The server waits to learn the state of its peers. Either its data directory was empty, or the cluster has
    /// never had a primary.
    /// </summary>
    Recovering,

    /// <summary>The server knows no primary and probes the others.</summary>
    SearchingForPrimary,

    /// <summary>
    /// The server asks the other servers to accept it as the next primary, and waits for a quorum.
    /// </summary>
    Candidate,
    Primary,
    Backup,
}

/// <summary>One server's copy of the last ID, with its view and its role. The ID and the view are durable.</summary>
internal sealed class Replica(IdServerNodeSettings settings, PersistedServerState? storedState)
{
    /// <summary>The highest ID that this server has stored. It never decreases.</summary>
    public long LastIssuedId { get; private set; } = storedState?.LastIssuedId ?? 0;

    /// <summary>The highest view that this server has joined, or 0.</summary>
    public long View { get; private set; } = storedState?.View ?? 0;

    public bool HasStoredState { get; private set; } = storedState is not null;

    public Role Role { get; set; }

    /// <summary>Whether this server has received or committed an update since it started.</summary>
    public bool HasBeenReady { get; private set; }

    public int PrimaryNumber => GetPrimaryNumberForView(View);

    /// <summary>
    /// Returns the primary of a view. A view is like a Raft term, but its primary is fixed in advance. Views 1, 2, 3,
    /// ... belong to servers 1, 2, 3, ... in rotation.
    /// </summary>
    public int GetPrimaryNumberForView(long view) => (int)((view - 1) % settings.ServerCount) + 1;

    public void ApplyUpdate(UpdateIdMessage update, Effects<Message> effects)
    {
        // A server that missed earlier updates first jumps to the ID just before this update. It then prints each of
        // the update's IDs, but stores only the last one.
        RaiseLastIssuedId(update.FirstIssuedId - 1, effects);
        while (LastIssuedId + 1 < update.LastAssignedId)
        {
            SetLastIssuedId(LastIssuedId + 1, effects);
        }

        RaiseLastIssuedId(update.LastAssignedId, effects);
    }

    public void JoinView(long view, Effects<Message> effects)
    {
        if (view > View)
        {
            View = view;
            PersistState(effects);
        }
    }

    public void RaiseLastIssuedId(long id, Effects<Message> effects)
    {
        if (id > LastIssuedId)
        {
            SetLastIssuedId(id, effects);
            PersistState(effects);
        }
    }

    /// <summary>Stores the first state of a server that started with an empty directory.</summary>
    public void Initialize(long view, long lastIssuedId, Effects<Message> effects)
    {
        HasStoredState = true;
        View = view;
        RaiseLastIssuedId(lastIssuedId, effects);
        PersistState(effects);
    }

    public void MarkReady(Effects<Message> effects)
    {
        if (!HasBeenReady)
        {
            HasBeenReady = true;
            effects.Print($"Server {settings.ServerNumber} is READY");
        }
    }

    private void SetLastIssuedId(long id, Effects<Message> effects)
    {
        effects.Print($"Updated id from {LastIssuedId} to {id} on server {settings.ServerNumber}");
        LastIssuedId = id;
    }

    private void PersistState(Effects<Message> effects) =>
        effects.PersistSnapshot(
            new PersistedServerState(OrderingProtocol.Primary, settings.ServerCount, View, LastIssuedId).Encode()
        );
}
