using Ordo.Cli.Commands;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Cli.Tests;

public sealed class RestoreUserOptionsTests
{
    [Theory]
    [InlineData(null, false)]
    [InlineData("token", true)]
    public void Old_certificates_do_not_identify_a_dropped_user_that_the_backup_does_not_know(
        string? newAdminToken,
        bool coversAllNames
    )
    {
        var state = new OrdoState();
        var now = DateTimeOffset.UtcNow;
        string[] dropped = coversAllNames ? [] : ["shop"];
        Assert.Equal(dropped, new RestoreUserOptions.UserChanges(dropped, newAdminToken).ApplyTo(state, now));

        AccessRule[] admin = [new(Right.Admin, "")];
        RestoredCluster.ChangeUsers(state, [new("shop", default, admin), new("other", default, admin)], now);
        var validAfter = state.Access.Users.ToDictionary(user => user.Name, user => user.CertificatesAfterMs);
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

        Assert.False(state.Access.Allows(earlier.CertificatePrincipal, Right.Admin, ""));
        Assert.Equal(
            (RestoreUserOptions.NewAdmin, now.ToUnixTimeMilliseconds()),
            (later.Name, later.CertificatesAfterMs)
        );

        AccessUser DropAll(string token)
        {
            var changes = new RestoreUserOptions.UserChanges([], token);
            changes.ApplyTo(state, now);
            return Assert.Single(state.Access.Users);
        }
    }
}
