namespace Coordination.Workers;

/// <summary>Keeps an attempt to a recorded journal: no call and no probe is ever made.</summary>
internal interface IOfflineReplay
{
    /// <summary>Returns if the journal alone can answer the request. Otherwise throws the recorded failure, or the difference from the recording.</summary>
    Task AdmitAsync(EffectIntent intent, EffectState? known, EffectMove move);

    /// <summary>Throws the difference from the recording, for a check or a wait for a message that has no recorded result.</summary>
    void Receiving(ReceiveCall call);

    /// <summary>Throws the difference from the recording, for a client's command that has no recorded result.</summary>
    void Sending(string command);

    /// <summary>Notes a request whose failure or cancellation the history has supplied.</summary>
    void Replayed(Request request);
}
