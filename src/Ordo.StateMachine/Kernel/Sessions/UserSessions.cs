using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>The sessions of one user, in the order in which they would be evicted.</summary>
/// <remarks>
/// Both lists have the same order as the <see cref="SessionTable"/>'s list of all sessions, which a snapshot preserves.
/// A member that has loaded a snapshot therefore evicts the same sessions as the other members.
/// </remarks>
internal sealed class UserSessions
{
    private readonly LinkedList<Session> _all = [];
    private readonly LinkedList<Session> _responseHolders = [];

    public int Count => _all.Count;

    /// <summary>The estimated size of the responses that these sessions store.</summary>
    public long ResponseBytes { get; private set; }

    public Session? LeastRecentlyUsed => _all.First?.Value;

    public Session? LeastRecentlyUsedWithResponses => _responseHolders.First?.Value;

    /// <summary>Makes a new or existing session the most recently used one.</summary>
    public void MarkUsed(Session session)
    {
        MoveToEnd(_all, session.OwnerNode);
        if (session.ResponseHolderNode is { List: not null } node)
        {
            MoveToEnd(_responseHolders, node);
        }
    }

    /// <summary>
    /// Records a new response. The session must be the most recently used one among those that store responses, because
    /// it is moved to the end of that list.
    /// </summary>
    public void OnResponseStored(Session session, long bytes)
    {
        ResponseBytes += bytes;
        session.ResponseHolderNode ??= new(session);
        MoveToEnd(_responseHolders, session.ResponseHolderNode);
    }

    public void OnResponsesDiscarded(Session session, long bytes)
    {
        ResponseBytes -= bytes;
        if (session.ResponseCount == 0)
        {
            Unlink(session.ResponseHolderNode);
        }
    }

    public void Remove(Session session)
    {
        _all.Remove(session.OwnerNode);
        Unlink(session.ResponseHolderNode);
    }

    private static void MoveToEnd(LinkedList<Session> list, LinkedListNode<Session> node)
    {
        if (list.Last != node)
        {
            Unlink(node);
            list.AddLast(node);
        }
    }

    private static void Unlink(LinkedListNode<Session>? node) => node?.List?.Remove(node);
}
