using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>Read-only access to the leases, including revoked leases whose last TTL has not passed yet.</summary>
public interface ILeasesView
{
    int Count { get; }

    LeaseState? Find(ulong id);

    /// <summary>Returns the leases whose IDs are greater than <paramref name="after"/>, in ascending order.</summary>
    IEnumerable<LeaseState> EnumerateAfter(ulong after);

    /// <summary>Estimates the work of ending a lease, which also removes its records in other modules.</summary>
    long EstimateWorkToEnd(ulong id);
}

/// <summary>Adds the leases to <see cref="IStateView"/>.</summary>
public static class LeasesViewExtensions
{
    extension(IStateView state)
    {
        public ILeasesView Leases => state.GetView<ILeasesView>();
    }
}
