using Ordo.Client;
using Ordo.Olympics.Core;

namespace Ordo.Olympics.Api;

/// <summary>The membership of the multicast group, replicated to every front end.</summary>
internal sealed class ReplicatedMulticastGroup : MulticastGroup, IReplicatedState<GroupChange, bool>;

/// <summary>The server registry, replicated to every server.</summary>
internal sealed class ReplicatedServerRegistry : RegistryState, IReplicatedState<RegistryChange, string?>;
