namespace Ordo.StateMachine;

/// <summary>Read-only access to the tree.</summary>
public interface ITreeView
{
    TreeVersion Current { get; }
}

/// <summary>Adds the tree to <see cref="IStateView"/>.</summary>
public static class TreeViewExtensions
{
    extension(IStateView state)
    {
        /// <summary>
        /// The current version of the tree. Unlike other views, it may be kept and passed to other threads.
        /// </summary>
        public TreeVersion Tree => state.GetView<ITreeView>().Current;
    }
}
