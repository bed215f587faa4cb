using ClientOpCode = Ordo.TestKit.ZooKeeper.OpCode;
using ServerOpCode = Ordo.Server.ZooKeeper.OpCode;

namespace Ordo.Server.Tests.ZooKeeper;

public sealed class OpCodeTests
{
    /// <summary>The hostile workload attacks the opcodes of the test client.</summary>
    [Fact]
    public void Test_client_knows_every_opcode_of_the_server() =>
        Assert.All(Enum.GetValues<ServerOpCode>(), opCode => Assert.True(Enum.IsDefined((ClientOpCode)opCode)));
}
