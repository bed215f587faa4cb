using Ordo.Commands;
using Ordo.Node;
using Ordo.State;

namespace Ordo.Tests;

public sealed class RestoreUserOptionsTests
{
    [Fact]
    public void Dropping_all_users_also_revokes_the_admin_of_an_earlier_restore()
    {
        var state = new OrdoState();
        var now = DateTimeOffset.UtcNow;
        var earlier = DropAll("first-token");
        var later = DropAll("second-token");

        Assert.False(state.Access.Allows(earlier.CertificatePrincipal, Right.Admin, ""));
        Assert.Equal(
            (RestoreUserOptions.NewAdmin, now.ToUnixTimeMilliseconds()),
            (later.Name, later.CertificatesAfterMs)
        );

        AccessUser DropAll(string token)
        {
            var changes = new RestoreUserOptions.UserChanges([], token);
            RestoredCluster.ChangeUsers(state, changes.ToCommands(state.Access.Users), now);
            return Assert.Single(state.Access.Users);
        }
    }
}
