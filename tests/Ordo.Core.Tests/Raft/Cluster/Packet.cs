using Ordo.Primitives;

namespace Ordo.Raft.Tests.Cluster;

/// <summary>A message under way.</summary>
internal sealed record Packet(MemberId From, MemberId To, RaftMessage Message);
