namespace Ordo.StateMachine.Tests;

/// <summary>Provides shortcuts for the commands of the tree.</summary>
internal static class TreeDriverExtensions
{
    extension(StateMachineDriver driver)
    {
        public CommandResult UpdateTree(TreeOperation operation, AclIdentity? identity = null, ulong lease = 0) =>
            driver.Apply(new UpdateTreeCommand([operation], identity ?? AclIdentity.Anyone, lease));

        /// <summary>Applies a transaction that must succeed.</summary>
        public void ChangeTree(params TreeOperation[] operations) =>
            Assert.Equal(CommandStatus.Ok, driver.Apply(new UpdateTreeCommand(operations, AclIdentity.Anyone)).Status);

        public CommandStatus CreateEphemeral(string path, ulong lease) =>
            driver.UpdateTree(new CreateNode(path, null, NodeLifetime.Ephemeral), lease: lease).Status;

        public bool HasNode(string path) => driver.State.Tree.Find(path) is not null;
    }
}
