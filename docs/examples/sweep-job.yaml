# 100,000 seeds in 16 pods. The reports are left in a volume that all pods can write to.
apiVersion: batch/v1
kind: Job
metadata:
  name: sweep
spec:
  completionMode: Indexed
  completions: 16
  parallelism: 16
  # For pods that die with their machine: a shard that runs again replaces its report.
  backoffLimitPerIndex: 3
  template:
    spec:
      restartPolicy: Never
      # The image runs without privileges, as this number: a new volume belongs to root.
      securityContext:
        fsGroup: 10001
      containers:
        - name: storm
          image: seedstorm-storm:0.1.0
          # An image that was loaded into the cluster is used as it is. Give each build a tag of its own.
          imagePullPolicy: IfNotPresent
          command: [sh, -c]
          # A broken law is a result, and no reason to run the shard again: what counts is that there is a report.
          args:
            - |
              out="/reports/$JOB_COMPLETION_INDEX"
              rm -f "$out/report.json"
              storm sweep --seeds 100000 --shard $((JOB_COMPLETION_INDEX + 1))/16 --out "$out"
              test -s "$out/report.json"
          resources:
            requests:
              cpu: "4"
              memory: 4Gi
            limits:
              memory: 8Gi
          volumeMounts:
            - name: reports
              mountPath: /reports
      volumes:
        - name: reports
          persistentVolumeClaim:
            claimName: reports
