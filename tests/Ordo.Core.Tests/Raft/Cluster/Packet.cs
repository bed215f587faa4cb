using Ordo.Primitives;

namespace Ordo.Raft.Tests.Cluster;

/// <summary>A message that has been sent but not yet delivered.</summary>
internal sealed record Packet(MemberId From, MemberId To, RaftMessage Message);
