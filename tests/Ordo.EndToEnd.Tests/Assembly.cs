// Nearly all tests of this project start real processes. The few exceptions name their own tier.
[assembly: Tier(TestTier.Integration)]
[assembly: Kind(TestKind.RealTime)]
[assembly: AssemblyFixture(typeof(Ordo.EndToEnd.Tests.SharedMember))]
[assembly: AssemblyFixture(typeof(Ordo.EndToEnd.Tests.Clients.ClientPackages))]
