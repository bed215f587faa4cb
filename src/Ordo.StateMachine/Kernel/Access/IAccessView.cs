using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>Read-only access to the users and their permissions.</summary>
public interface IAccessView
{
    /// <summary>
    /// The users, sorted by name. Each change creates a new list, so another thread may safely keep and read the
    /// returned list.
    /// </summary>
    IReadOnlyList<AccessUser> Users { get; }

    /// <summary>Returns whether the sender of a request currently has a permission on a sequence or topic.</summary>
    /// <param name="name">The name of a resource. If it is empty, the permission is needed on all names.</param>
    bool IsAllowed(Principal principal, Permission permission, string name);
}
