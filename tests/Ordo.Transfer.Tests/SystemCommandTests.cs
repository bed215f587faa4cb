namespace Ordo.Transfer.Tests;

/// <summary>The verb of the system.</summary>
public sealed class SystemCommandTests
{
    [Fact]
    public void Command_has_the_declared_name()
    {
        Assert.Equal(SystemCommand.Name, SystemCommand.Create().Name);
    }
}
