CREATE TABLE coordination.monitor_answer (
    subject text NOT NULL,
    actor text NOT NULL,
    at timestamp with time zone NOT NULL,
    CONSTRAINT pk_monitor_answer PRIMARY KEY (subject)
);
