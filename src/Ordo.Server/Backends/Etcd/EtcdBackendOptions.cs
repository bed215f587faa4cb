namespace Ordo.Server.Backends.Etcd;

/// <summary>Which etcd orders, and how to speak to it.</summary>
/// <param name="ServerAddresses">Its members, as <c>host:port</c>, or as addresses that begin with <c>https://</c>.</param>
/// <param name="KeyPrefix">Below it lies everything that is Ordo's: each cluster needs its own.</param>
/// <param name="MaxDatabaseBytes">How much etcd may hold before commands are refused.</param>
/// <param name="UserAndPassword">A user of etcd as <c>name:password</c>; empty for none.</param>
/// <param name="ServerCaFile">A file in PEM with the roots that certify etcd; empty for those of the system.</param>
/// <param name="ClientCertificateFile">A file in PEM with the certificate that this member shows; empty for none.</param>
/// <param name="ClientKeyFile">A file in PEM with the key of that.</param>
internal sealed record EtcdBackendOptions(
    IReadOnlyList<string> ServerAddresses,
    string KeyPrefix = "ordo/",
    long MaxDatabaseBytes = 1L << 30,
    string UserAndPassword = "",
    string ServerCaFile = "",
    string ClientCertificateFile = "",
    string ClientKeyFile = ""
);
