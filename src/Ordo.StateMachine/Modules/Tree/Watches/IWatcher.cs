using System;

namespace Ordo.StateMachine;

/// <summary>The watches that one watcher can have on one path.</summary>
[Flags]
public enum WatchKinds
{
    None = 0,

    /// <summary>Fires once, when the node is created or deleted, or its data is set.</summary>
    Data = 1,

    /// <summary>Fires once, when a child is created or deleted, or the node itself is deleted.</summary>
    Children = 2,

    /// <summary>Like <see cref="Data"/>, but the watch stays after it has fired.</summary>
    PersistentData = 4,

    /// <summary>Like <see cref="Children"/>, but the watch stays after it has fired.</summary>
    PersistentChildren = 8,

    /// <summary>Like <see cref="PersistentData"/>, for the node and all nodes below it.</summary>
    Recursive = 16,

    Persistent = PersistentData | PersistentChildren,
    AnyData = Data | PersistentData | Recursive,
    AnyChildren = Children | PersistentChildren,
    Any = AnyData | AnyChildren,
}

/// <summary>A one-time watch that a client had on its previous connection.</summary>
public enum ResumedWatch
{
    /// <summary>A data watch on a node that existed.</summary>
    Data,

    /// <summary>A data watch on a node that did not exist.</summary>
    Creation,

    Children,
}

/// <summary>Why a watch has fired. The values are those of ZooKeeper.</summary>
public enum WatchEventKind
{
    None = 0,
    Created = 1,
    Deleted = 2,
    DataChanged = 3,
    ChildrenChanged = 4,
}

/// <summary>The notification that a watch has fired.</summary>
/// <param name="Position">
/// The client must get the event before any reply that shows the tree at this log position.
/// </param>
public readonly record struct WatchEvent(WatchEventKind Kind, string Path, ulong Position);

/// <summary>
/// The owner of watches, such as a client's connection. Its methods must not call the <see cref="WatchTable"/>.
/// </summary>
public interface IWatcher
{
    /// <summary>What the watcher may see now, or null if it has lost all access.</summary>
    TreeAccess? Access { get; }

    void Notify(in WatchEvent watchEvent);

    /// <summary>Reports that an event may have been lost, so the client must be disconnected.</summary>
    void OnEventsMissed();

    /// <summary>Reports that the estimated memory of the watches has grown (positive) or shrunk (negative).</summary>
    void OnMemoryChanged(long bytes);
}
