namespace Ordo.Transfer.Tests;

public sealed class SystemCommandTests
{
    [Fact]
    public void Command_has_the_declared_name()
    {
        Assert.Equal(SystemCommand.Name, SystemCommand.Create().Name);
    }
}
