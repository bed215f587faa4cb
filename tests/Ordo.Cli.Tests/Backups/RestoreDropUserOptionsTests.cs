using Ordo.Cli.Backups;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Cli.Tests.Backups;

public sealed class RestoreDropUserOptionsTests
{
    [Theory]
    [InlineData(null, false)]
    [InlineData("token", true)]
    public void Old_certificates_are_revoked_for_a_dropped_user_missing_from_the_backup(
        string? newAdminToken,
        bool coversAllNames
    )
    {
        var state = new OrdoState();
        var now = DateTimeOffset.UtcNow;
        string[] dropped = coversAllNames ? [] : ["shop"];
        Assert.Equal(dropped, new RestoreDropUserOptions.UserChanges(dropped, newAdminToken).ApplyTo(state, now));

        AccessRule[] admin = [new(Permission.Admin, "")];
        ClusterRestore.ApplyUserChanges(
            state,
            [new CreateUserCommand("shop", default, admin), new CreateUserCommand("other", default, admin)],
            now
        );
        var validAfter = state.AccessControl.Users.ToDictionary(
            user => user.Name,
            user => user.CertificatesValidAfterMs
        );
        Assert.Equal(now.ToUnixTimeMilliseconds(), validAfter["shop"]);
        Assert.Equal(coversAllNames ? now.ToUnixTimeMilliseconds() : 0, validAfter["other"]);
    }

    [Fact]
    public void Dropping_all_users_also_revokes_the_admin_of_an_earlier_restore()
    {
        var state = new OrdoState();
        var now = DateTimeOffset.UtcNow;
        var earlier = DropAll("first-token");
        var later = DropAll("second-token");

        Assert.False(state.AccessControl.IsAllowed(earlier.CertificatePrincipal, Permission.Admin, ""));
        Assert.Equal(
            (RestoreDropUserOptions.NewAdminName, now.ToUnixTimeMilliseconds()),
            (later.Name, later.CertificatesValidAfterMs)
        );

        AccessUser DropAll(string token)
        {
            var changes = new RestoreDropUserOptions.UserChanges([], token);
            changes.ApplyTo(state, now);
            return Assert.Single(state.AccessControl.Users);
        }
    }
}
