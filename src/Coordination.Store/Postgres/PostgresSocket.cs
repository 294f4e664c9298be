using System.Net.Sockets;
using System.Reflection;
using System.Runtime.CompilerServices;
using Npgsql;

namespace Coordination.Store;

/// <summary>
/// The socket of a pooled connection, which shows without a round trip that the server has closed it. Npgsql does not expose it, so it is found by
/// reflection. Only the holder of the connection may use it.
/// </summary>
internal sealed class PostgresSocket(Socket socket)
{
    private const int LongestSilenceSeconds = 10;
    private const int TcpUserTimeout = 18;
    private const BindingFlags Hidden = BindingFlags.Instance | BindingFlags.NonPublic;
    private static readonly PropertyInfo? Connector = typeof(NpgsqlConnection).GetProperty("Connector", Hidden);
    private static readonly FieldInfo? Field = Connector?.PropertyType.GetField("_socket", Hidden);
    private static readonly ConditionalWeakTable<Socket, PostgresSocket> Known = [];
    private bool isWatched;

    /// <summary>The tick count at which the connection was last taken from its pool.</summary>
    public long? TakenAt { get; set; }

    /// <summary>A server says nothing to an idle session, except that it ends it. Whatever else arrives only costs a new connection.</summary>
    public bool IsClosed
    {
        get
        {
            try
            {
                return socket.Poll(0, SelectMode.SelectRead);
            }
            catch (Exception error) when (error is SocketException or ObjectDisposedException)
            {
                return true;
            }
        }
    }

    /// <summary>Returns null if the connection is multiplexed, or this version of Npgsql keeps its socket elsewhere.</summary>
    public static PostgresSocket? Of(NpgsqlConnection connection) =>
        Connector?.GetValue(connection) is { } connector && Field?.GetValue(connector) is Socket socket
            ? Known.GetValue(socket, static found => new PostgresSocket(found))
            : null;

    /// <summary>
    /// Lets the operating system break the connection when the server's machine acknowledges nothing for ten seconds. A lost machine closes no
    /// connection, so each statement in flight would wait for its command timeout. A slow statement is not affected.
    /// </summary>
    public void Watch(bool watches)
    {
        if (watches == isWatched || socket.AddressFamily is AddressFamily.Unix)
        {
            return;
        }

        isWatched = watches;
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, watches);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, LongestSilenceSeconds / 2);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 1);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, LongestSilenceSeconds / 2);
            if (OperatingSystem.IsLinux())
            {
                // Keepalives are not sent while data is unacknowledged.
                var milliseconds = watches ? LongestSilenceSeconds * 1_000 : 0;
                socket.SetRawSocketOption((int)ProtocolType.Tcp, TcpUserTimeout, BitConverter.GetBytes(milliseconds));
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // The system lacks the option, so the command timeout applies.
        }
    }
}
