using Ordo.Client;
using Ordo.Olympics.Core;

namespace Ordo.Olympics.Api;

/// <summary>The group that orders requests, as every front-end has it in its memory.</summary>
internal sealed class ReplicatedMulticastGroup : MulticastGroup, IReplicatedState<GroupChange, bool>;

/// <summary>The servers, as each of them has them in its memory.</summary>
internal sealed class ReplicatedServerRegistry : RegistryState, IReplicatedState<RegistryChange, string?>;
